#![allow(clippy::unwrap_used, reason = "tests")]

use proptest::prelude::*;

use super::*;

fn place(bucket: &str, name: &str) -> PlaceName {
    wanted(name, bucket, &format!("{name}/"))
}

#[test]
fn places_that_appear_together_with_one_name_all_get_a_prefix() {
    let places = [place("ada", "Plan"), place("eve", "plan"), place("eve", "Other")];
    let names = assign(&mut Vec::new(), &places);
    let expected =
        [format!("{} Plan", prefix(&places[0])), format!("{} plan", prefix(&places[1])), "Other".to_owned()];
    assert_eq!(names, expected);
}

#[test]
fn a_contested_name_goes_to_nobody_later() {
    let (ada, nested) = (place("ada", "Plan"), wanted("Plan", "eve", "old/Plan/"));
    let mut table = Vec::new();
    assign(&mut table, &[ada.clone(), place("eve", "Plan")]);
    // Owners can contest names among their own places, which must not push out the reservations of others.
    for round in 0..4 {
        let pair = |number| {
            ["a/", "b/"].map(|folder| {
                let name = format!("{round}-{number}");
                wanted(&name, "eve", &format!("{folder}{name}/"))
            })
        };
        assign(&mut table, &(0..250).flat_map(pair).collect::<Vec<_>>());
    }
    for places in [vec![ada, nested.clone()], vec![nested], vec![place("bob", "PLAN")]] {
        let names = assign(&mut table.clone(), &places);
        assert!(names.iter().all(|name| fold(name) != fold("Plan")), "{names:?}");
    }
}

#[test]
fn the_prefixed_name_of_a_place_goes_to_no_other_owner() {
    let ada = place("ada", "Plan");
    let imitation = place("eve", &prefixed(&ada).next().unwrap());
    let names = assign(&mut Vec::new(), &[imitation.clone(), ada]);
    assert_eq!(names, [prefixed(&imitation).next().unwrap(), "Plan".to_owned()]);
}

#[test]
fn a_team_folder_follows_its_new_name() {
    let (mut table, team) = (Vec::new(), |name| [wanted(name, "team", "")]);
    for name in ["Sales", "Marketing", "Sales"] {
        assert_eq!(assign(&mut table, &team(name)), [name]);
    }
}

#[test]
fn many_shares_of_one_owner_do_not_free_the_name_of_another() {
    let mut table = Vec::new();
    assign(&mut table, &[place("ada", "Plan")]);
    for round in 0..4 {
        let flood: Vec<_> = (0..500).map(|number| place("eve", &format!("{round}-{number}"))).collect();
        assign(&mut table, &flood);
    }
    assert_eq!(table.len(), 500 + FORMER_MAX);
    assert_ne!(assign(&mut table, &[place("eve", "Plan")]), ["Plan"]);
}

proptest! {
    /// Owners also choose the names that the server would generate for the places of others.
    #[test]
    fn a_name_is_unique_stable_and_never_passes_to_another_owner(rounds in prop::collection::vec(any::<u16>(), 1..12)) {
        let first = ["ada", "bob", "eve"].map(|owner| place(owner, "Plan"));
        let imitations = first.iter().flat_map(|other| prefixed(other).take(2)).map(|name| place("eve", &name));
        let nested = wanted("Plan", "ada", "old/Plan/");
        let all: Vec<_> = first.iter().cloned().chain(imitations).chain([nested, place("bob", "PLAN")]).collect();
        let (mut table, mut owners, mut before) = (Vec::new(), HashMap::new(), HashMap::new());
        for round in rounds {
            let places: Vec<_> = (0..all.len()).filter(|bit| round >> bit & 1 == 1).map(|bit| all[bit].clone()).collect();
            let names = assign(&mut table, &places);
            prop_assert_eq!(names.iter().map(|name| fold(name)).collect::<HashSet<_>>().len(), places.len());
            for (place, name) in places.iter().zip(&names) {
                prop_assert_eq!(&*owners.entry(fold(name)).or_insert(place.bucket.clone()), &place.bucket);
                prop_assert_eq!(before.get(&place.place).unwrap_or(name), name);
            }
            before = places.into_iter().map(|place| place.place).zip(names).collect();
        }
    }
}
