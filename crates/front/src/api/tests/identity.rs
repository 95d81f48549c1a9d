use super::HOST;
use super::Response;
use super::Server;
use crate::s3::xml::read::Element;

const ALL: &str = "%7B%22Version%22%3A%222012-10-17%22%2C%22Statement%22%3A%5B%7B%22Effect%22%3A%22Allow%22%2C%22Action%22%3A%22%2A%22%2C%22Resource%22%3A%22%2A%22%7D%5D%7D";

impl Server {
    /// Calls an IAM action and returns its result element.
    async fn iam(&self, form: &str) -> Element {
        let response = self.call("iam", &format!("{form}&Version=2010-05-08")).await;
        assert_eq!(response.status, 200, "{form}: {}", response.text());
        let root = response.xml();
        let action = form.split('&').find_map(|pair| pair.strip_prefix("Action=")).unwrap();
        assert_eq!(root.name, format!("{action}Response"));
        let id = root.child("ResponseMetadata").and_then(|metadata| metadata.text_of("RequestId"));
        assert_eq!(id, response.header("x-amz-request-id"));
        assert_eq!(id, response.header("x-amzn-requestid"));
        root.child(&format!("{action}Result")).unwrap().clone()
    }

    /// Returns status and code of the error that an IAM call results in.
    async fn refused(&self, form: &str) -> (u16, String) {
        refusal(&self.call("iam", form).await)
    }
}

fn refusal(response: &Response) -> (u16, String) {
    let root = response.xml();
    assert_eq!(root.name, "ErrorResponse", "{}", response.text());
    assert_eq!(root.text_of("RequestId"), response.header("x-amzn-requestid"));
    (response.status, root.child("Error").and_then(|error| error.text_of("Code")).unwrap().to_owned())
}

fn texts(list: &Element, name: &str) -> Vec<String> {
    list.all("member").map(|member| member.text_of(name).unwrap().to_owned()).collect()
}

#[actix_rt::test]
async fn a_user_is_created_found_renamed_and_deleted() {
    let server = Server::new();
    let created = server
        .iam("Action=CreateUser&UserName=Alice&Path=/staff/&Tags.member.1.Key=team&Tags.member.1.Value=a")
        .await;
    let user = created.child("User").unwrap();
    assert_eq!(user.text_of("Arn"), Some("arn:aws:iam::000000000000:user/staff/Alice"));
    assert!(user.text_of("UserId").unwrap().starts_with("AIDA"));
    assert_eq!(*server.iam("Action=GetUser&UserName=alice").await.child("User").unwrap(), *user);
    let exists = (409, "EntityAlreadyExists".to_owned());
    assert_eq!(server.refused("Action=CreateUser&UserName=ALICE").await, exists);

    server.iam("Action=CreateAccessKey&UserName=alice").await;
    server.iam("Action=UpdateUser&UserName=alice&NewUserName=Bob&NewPath=/").await;
    assert_eq!(server.refused("Action=GetUser&UserName=alice").await, (404, "NoSuchEntity".to_owned()));
    let renamed = server.iam("Action=GetUser&UserName=bob").await;
    assert_eq!(renamed.child("User").unwrap().text_of("UserId"), user.text_of("UserId"));
    let keys = server.iam("Action=ListAccessKeys&UserName=bob").await;
    let keys = texts(keys.child("AccessKeyMetadata").unwrap(), "AccessKeyId");
    assert_eq!(keys.len(), 1);
    assert_eq!(server.refused("Action=DeleteUser&UserName=bob").await, (409, "DeleteConflict".to_owned()));
    server.iam(&format!("Action=DeleteAccessKey&UserName=bob&AccessKeyId={}", keys[0])).await;
    server.iam("Action=DeleteUser&UserName=bob").await;
    assert_eq!(server.refused("Action=GetUser&UserName=bob").await, (404, "NoSuchEntity".to_owned()));
}

#[actix_rt::test]
async fn users_are_listed_in_pages_sorted_by_name() {
    let server = Server::new();
    for (name, path) in [("ad", "/x/w/"), ("Ab", "/x/"), ("ac", "/y/"), ("aa", "/x/v/")] {
        server.iam(&format!("Action=CreateUser&UserName={name}&Path={path}")).await;
    }
    for (prefix, expected) in
        [("/", vec!["aa", "Ab", "ac", "ad"]), ("/x/", vec!["aa", "Ab", "ad"]), ("/x/v", vec!["aa"])]
    {
        let (mut names, mut marker) = (Vec::new(), String::new());
        loop {
            let page = server.iam(&format!("Action=ListUsers&PathPrefix={prefix}&MaxItems=1{marker}")).await;
            names.extend(texts(page.child("Users").unwrap(), "UserName"));
            let is_last = page.text_of("IsTruncated") == Some("false");
            assert_eq!(page.text_of("Marker").is_none(), is_last);
            if is_last {
                break;
            }
            marker = format!("&Marker={}", page.text_of("Marker").unwrap());
        }
        assert_eq!(names, expected, "{prefix}");
    }
}

#[actix_rt::test]
async fn group_membership_survives_renaming() {
    let server = Server::new();
    server.iam("Action=CreateUser&UserName=alice").await;
    server.iam("Action=CreateGroup&GroupName=Staff").await;
    for _ in 0..2 {
        server.iam("Action=AddUserToGroup&GroupName=staff&UserName=Alice").await;
    }
    server.iam("Action=UpdateGroup&GroupName=staff&NewGroupName=Crew&NewPath=/c/").await;
    server.iam("Action=UpdateUser&UserName=alice&NewUserName=bob").await;
    let group = server.iam("Action=GetGroup&GroupName=crew").await;
    assert_eq!(group.child("Group").unwrap().text_of("Arn"), Some("arn:aws:iam::000000000000:group/c/Crew"));
    assert_eq!(texts(group.child("Users").unwrap(), "UserName"), ["bob"]);
    let groups = server.iam("Action=ListGroupsForUser&UserName=bob").await;
    assert_eq!(texts(groups.child("Groups").unwrap(), "GroupName"), ["Crew"]);
    let conflict = (409, "DeleteConflict".to_owned());
    assert_eq!(server.refused("Action=DeleteGroup&GroupName=crew").await, conflict);
    assert_eq!(server.refused("Action=DeleteUser&UserName=bob").await, conflict);
    server.iam("Action=RemoveUserFromGroup&GroupName=crew&UserName=bob").await;
    server.iam("Action=DeleteGroup&GroupName=crew").await;
    server.iam("Action=DeleteUser&UserName=bob").await;
}

#[actix_rt::test]
async fn an_attached_policy_cannot_be_deleted() {
    let server = Server::new();
    let created = server.iam(&format!("Action=CreatePolicy&PolicyName=P&PolicyDocument={ALL}")).await;
    let arn = created.child("Policy").unwrap().text_of("Arn").unwrap().to_owned();
    for number in 2..=5 {
        let form = format!(
            "Action=CreatePolicyVersion&PolicyArn={arn}&PolicyDocument={ALL}&SetAsDefault={}",
            number == 3
        );
        assert_eq!(
            server.iam(&form).await.child("PolicyVersion").unwrap().text_of("VersionId"),
            Some(&*format!("v{number}"))
        );
    }
    let more = format!("Action=CreatePolicyVersion&PolicyArn={arn}&PolicyDocument={ALL}");
    assert_eq!(server.refused(&more).await, (409, "LimitExceeded".to_owned()));
    let default = format!("Action=DeletePolicyVersion&PolicyArn={arn}&VersionId=v3");
    assert_eq!(server.refused(&default).await, (409, "DeleteConflict".to_owned()));
    server.iam(&format!("Action=DeletePolicyVersion&PolicyArn={arn}&VersionId=v5")).await;
    let next = server.iam(&more).await;
    assert_eq!(
        next.child("PolicyVersion").unwrap().text_of("VersionId"),
        Some("v6"),
        "numbers are not used again"
    );

    server.iam("Action=CreateUser&UserName=alice").await;
    for _ in 0..2 {
        server.iam(&format!("Action=AttachUserPolicy&UserName=alice&PolicyArn={arn}")).await;
    }
    server.iam("Action=UpdateUser&UserName=alice&NewUserName=bob").await;
    let entities = server.iam(&format!("Action=ListEntitiesForPolicy&PolicyArn={arn}")).await;
    assert_eq!(texts(entities.child("PolicyUsers").unwrap(), "UserName"), ["bob"]);
    let policy = server.iam(&format!("Action=GetPolicy&PolicyArn={arn}")).await;
    assert_eq!(policy.child("Policy").unwrap().text_of("AttachmentCount"), Some("1"));
    for version in ["v1", "v2", "v4", "v6"] {
        server.iam(&format!("Action=DeletePolicyVersion&PolicyArn={arn}&VersionId={version}")).await;
    }
    let delete = format!("Action=DeletePolicy&PolicyArn={arn}");
    assert_eq!(server.refused(&delete).await, (409, "DeleteConflict".to_owned()));
    server.iam(&format!("Action=DetachUserPolicy&UserName=bob&PolicyArn={arn}")).await;
    server.iam(&delete).await;
    assert_eq!(
        server.refused(&format!("Action=GetPolicy&PolicyArn={arn}")).await,
        (404, "NoSuchEntity".to_owned())
    );
}

#[actix_rt::test]
async fn aws_managed_policies_are_listed_last() {
    let server = Server::new();
    for name in ["b", "a"] {
        server.iam(&format!("Action=CreatePolicy&PolicyName={name}&PolicyDocument={ALL}")).await;
    }
    for limit in [1, 2, 3, 100] {
        let (mut names, mut marker) = (Vec::new(), String::new());
        loop {
            let page = server.iam(&format!("Action=ListPolicies&MaxItems={limit}{marker}")).await;
            names.extend(texts(page.child("Policies").unwrap(), "PolicyName"));
            match page.text_of("Marker") {
                Some(next) => marker = format!("&Marker={next}"),
                None => break,
            }
        }
        assert_eq!(names.len(), 2 + crate::iam::aws_managed::POLICIES.len(), "{limit} a page");
        assert_eq!(names[..3], ["a", "b", "AdministratorAccess"]);
    }
}

#[actix_rt::test]
async fn errors_of_calls_are_those_of_aws() {
    let server = Server::new();
    for (form, status, code) in [
        ("", 400, "MissingAction"),
        ("Action=CreateUser", 400, "ValidationError"),
        ("Action=CreateUser&UserName=a%2Fb", 400, "ValidationError"),
        ("Action=CreateUser&UserName=%zz", 400, "MalformedQueryString"),
        ("Action=CreateSAMLProvider", 501, "NotImplemented"),
        ("Action=PutUserPolicy&UserName=x&PolicyName=p&PolicyDocument=%7B", 400, "MalformedPolicyDocument"),
        ("Action=AttachRolePolicy&RoleName=x&PolicyArn=arn", 404, "NoSuchEntity"),
        ("Action=GetLoginProfile&UserName=x", 404, "NoSuchEntity"),
    ] {
        assert_eq!(server.refused(form).await, (status, code.to_owned()), "{form}");
    }
    let headers = [("host", HOST), ("content-length", "15")];
    let unsigned = server.raw("POST", "/", &headers, b"Action=GetUser&").await;
    assert_eq!(refusal(&unsigned), (403, "MissingAuthenticationToken".to_owned()));
    let mut stranger = super::credentials();
    stranger.access_key = "AKIASTRANGER".to_owned();
    let response = server.call_as("iam", &stranger, None, "Action=GetUser").await;
    assert_eq!(refusal(&response), (403, "InvalidClientTokenId".to_owned()));
}

#[actix_rt::test]
async fn get_caller_identity_returns_the_caller() {
    let server = Server::new();
    let response = server.call("sts", "Action=GetCallerIdentity&Version=2011-06-15").await;
    let caller = response.xml().child("GetCallerIdentityResult").unwrap().clone();
    assert_eq!(caller.text_of("Arn"), Some("arn:aws:iam::000000000000:root"));
    assert_eq!(caller.text_of("Account"), Some("000000000000"));
}
