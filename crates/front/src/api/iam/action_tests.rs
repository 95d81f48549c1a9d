use super::*;

#[test]
fn every_action_has_its_own_name() {
    for action in IamAction::ALL {
        assert_eq!(action.name().parse(), Ok(*action));
        assert_eq!(action.name().parse::<StsAction>(), Err(UnknownAction), "one endpoint, one name");
    }
    for action in StsAction::ALL {
        assert_eq!(action.name().parse(), Ok(*action));
    }
}

#[test]
fn other_names_are_unknown() {
    for name in ["", "createuser", "CreateUser ", "CreateVirtualMFADevice"] {
        assert_eq!(name.parse::<IamAction>(), Err(UnknownAction), "{name:?}");
    }
}
