//! Runs that no seed generates: a tour of all steps, and faults that seeds rarely reach.

use std::collections::BTreeSet;

use holdall::http::iam::action::IamAction;
use holdall::s3::operation::Operation;
use holdall_core::sys::timer::TestClock;
use serde_json::Value;

use crate::buckets::DOCUMENTS;
use crate::clients::put;
use crate::model::Access;
use crate::model::BucketKind;
use crate::model::BucketSettings;
use crate::model::Grant;
use crate::model::Piece;
use crate::plan::Feature;
use crate::step::Absence;
use crate::step::Program;
use crate::step::Sender;
use crate::step::Step;
use crate::step::UserChange;
use crate::step::Write;
use crate::time::Time;
use crate::world::World;
use crate::world::ensure;

const PIECE: Piece = Piece { number: 1, length: 70_000 };

/// Changing operations and routes that the tour does not play, and the reason.
const EXCUSED: [(&str, &str); 10] = [
    (
        "BucketAbac, BucketDefaultStorageClass, BucketMetadata, CreateSession, ObjectAnnotation",
        "not implemented",
    ),
    (
        "Preflight, SelectObjectContent, POST buckets/{name}/lifecycle, POST buckets/{name}/restore-preview",
        "no change",
    ),
    ("POST event-targets/{id}/test", "no change"),
    ("PostObject, PutBucketReplication, ChangePassword", "another entrance to a change that is played"),
    ("UpdateObjectEncryption", "needs a key service"),
    ("POST identities", "needs a MinIO server"),
    ("POST migration", "needs PostgreSQL; seeds that end in 5 play it"),
    ("POST site/messages", "the sites send it to each other"),
    (
        "DELETE restores/{id}, DELETE replication-targets/{id}",
        "the model does not know what has arrived by then",
    ),
    ("POST volume-labels", "the drills change roles and classes, on real disks"),
];

const fn settings(kind: BucketKind) -> BucketSettings {
    BucketSettings {
        kind,
        has_trash: true,
        expires: true,
        notifies: true,
        encrypts: true,
        has_quota: true,
        archives: matches!(kind, BucketKind::Replicated),
    }
}

fn requests() -> Vec<Step> {
    use Write as W;
    let kinds = [BucketKind::Plain, BucketKind::Replicated, BucketKind::Team];
    let mut steps =
        Vec::from_iter((0..).zip(kinds).map(|(slot, kind)| Step::CreateBucket(slot, settings(kind))));
    let (from, to) = ("a", "b");
    let writes = [
        W::PutCold(to, PIECE),
        W::Thaw(to),
        W::Upload(from, PIECE),
        W::Abandon(from, PIECE),
        W::CopyParts { from, to },
        W::Append(to, PIECE),
        W::Tag(to, Some(1)),
        W::Tag(to, None),
        W::Rename { from, to },
        W::DeleteAll,
        W::Put(from, PIECE),
        W::Copy { from, to },
    ];
    steps.extend(writes.map(|write| Step::Write(1, Sender::Root, write)));
    for number in [Some(1), None] {
        steps.extend((0..DOCUMENTS.len()).map(|document| Step::Configure(0, document, number)));
        steps.extend(
            [Grant::InlinePolicy, Grant::ManagedPolicy, Grant::Group]
                .map(|grant| Step::ChangeUser("ann", UserChange::Toggle(grant))),
        );
    }
    let changes = [
        UserChange::StartSession,
        UserChange::ToggleKey,
        UserChange::DeleteKey,
        UserChange::Replace,
        UserChange::Revoke,
    ];
    steps.extend(changes.map(|change| Step::ChangeUser("bob", change)));
    steps.extend([
        Step::DeleteVersion(1),
        Step::SetMember(2, "ann", Access::Change),
        Step::Write(2, Sender::Member, W::Put("folder/c.mov", PIECE)),
        Step::CreateLink(2, "folder/c.mov"),
        Step::MoveFolder(2, Sender::WebDav, 0),
        Step::MoveFolder(2, Sender::Console, 1),
        Step::Save(2, "folder/c.mov", Piece { number: 2, length: 10 }, Program::Word),
        Step::RestoreVersion(2),
        Step::Race(0, from, [PIECE; 3], true),
        Step::Write(0, Sender::WebDav, W::Delete(from)),
        Step::Undelete(0, from),
    ]);
    steps
}

const COMMANDS: [Step; 30] = [
    Step::Tune(0, true),
    Step::Chores(60),
    Step::AddStandby,
    Step::Mistakes,
    Step::PauseJob("replication"),
    Step::StartJob("sweep"),
    Step::DamageFile { site: 0, file: 0 },
    Step::DamageFile { site: 0, file: 2 },
    Step::Kill { site: 0, during: (1, "tmp/d.mov", PIECE) },
    Step::RotateKey,
    Step::FailOver,
    Step::ChangeUser("bob", UserChange::ApplyLeakedKeys),
    Step::ToggleDrain { site: 0 },
    Step::ToggleDrain { site: 0 },
    Step::ToggleDrain { site: 0 },
    Step::LoseVolume { site: 0, absence: Absence::Permanent },
    Step::CompareReplica(1),
    Step::Chores(usize::MAX),
    Step::WrongClock { days: 400, restarts: true, during: (0, "a", PIECE) },
    Step::BackUp(false),
    Step::RestoreToTime(0, 1),
    Step::EmptyTrash(0),
    Step::DeleteBucket(0),
    Step::RestoreBackup(0),
    Step::RevokeLink(2),
    Step::Settle,
    Step::RemoveStandby,
    Step::LoseVolume { site: 0, absence: Absence::Temporary },
    Step::Restart { site: 0 },
    Step::RestoreEverything,
];

fn is_changing(name: &&str) -> bool {
    !["Get", "Head", "List", "Simulate"].iter().any(|verb| name.starts_with(verb))
}

/// Returns the methods and paths of the admin API that change state.
fn changing_routes() -> Vec<String> {
    let api: Value = serde_json::from_str(include_str!("../../docs/openapi.json")).unwrap();
    let routes = api["paths"].as_object().unwrap().iter().flat_map(|(path, methods)| {
        let changing = ["put", "post", "delete"].into_iter().filter(|method| !methods[method].is_null());
        changing.map(|method| format!("{} {}", method.to_uppercase(), path.trim_start_matches("/admin/v1/")))
    });
    routes.collect()
}

/// Returns whether a call has this name, in which a segment in braces stands for any.
fn is_call_of(name: &str, call: &str) -> bool {
    let call = call.split_once('?').map_or(call, |(path, _)| path);
    name.split('/').count() == call.split('/').count()
        && name
            .split('/')
            .zip(call.split('/'))
            .all(|(pattern, segment)| pattern == segment || pattern.starts_with('{'))
}

/// Returns the operations of S3 that the primary has counted.
fn counted_operations(world: &World<'_>) -> Vec<String> {
    let metrics = world.sites[0].admin_client().get("/metrics").text();
    let counted = metrics.lines().filter_map(|line| line.strip_prefix("holdall_requests_total{operation=\""));
    counted.filter_map(|rest| Some(rest.split_once('"')?.0.to_owned())).collect()
}

#[test]
fn each_changing_operation_is_played_or_excused() {
    let Some(clock) = TestClock::take() else { return };
    let (time, features) = (
        Time::new(clock),
        BTreeSet::from([Feature::Archive, Feature::DiskFaults, Feature::Replication, Feature::Settings]),
    );
    let (mut world, mut played) = (World::start(&time, &features).unwrap(), BTreeSet::new());
    for step in requests().into_iter().chain(COMMANDS) {
        println!("{step:?}");
        assert!(world.play(&step).unwrap(), "{step:?} has no effect");
        played.extend(counted_operations(&world));
    }
    played.extend(world.calls.take());
    let operations = Operation::ALL
        .iter()
        .map(|operation| operation.name())
        .chain(IamAction::ALL.iter().map(|action| action.name()));
    let all = operations.filter(is_changing).map(str::to_owned).chain(changing_routes());
    let missing = BTreeSet::from_iter(all.filter(|name| !played.iter().any(|call| is_call_of(name, call))));
    let excused =
        BTreeSet::from_iter(EXCUSED.iter().flat_map(|(names, _)| names.split(", ")).map(str::to_owned));
    let differences = Vec::from_iter(missing.symmetric_difference(&excused));
    assert!(differences.is_empty(), "neither played nor excused, or both: {differences:?}");
    world.settle().and_then(|()| world.check_disks()).and_then(|()| world.check_nothing_is_left()).unwrap();
}

#[test]
fn the_link_of_a_deleted_file_returns_with_it_on_the_other_site() {
    let Some(clock) = TestClock::take() else { return };
    let (time, features) = (Time::new(clock), BTreeSet::new());
    let mut world = World::start(&time, &features).unwrap();
    for step in [
        Step::CreateBucket(0, settings(BucketKind::Team)),
        Step::SetMember(0, "bob", Access::Change),
        Step::Write(0, Sender::Member, Write::Put("a", PIECE)),
        Step::CreateLink(0, "a"),
        Step::AddStandby,
        Step::Write(0, Sender::WebDav, Write::Delete("a")),
        Step::Settle,
        Step::FailOver,
        Step::Undelete(0, "a"),
        Step::Settle,
    ] {
        assert!(world.play(&step).unwrap(), "{step:?} has no effect");
    }
    assert_eq!(world.model.links[0].key, Some("a"));
    assert!(world.play(&Step::Write(0, Sender::Root, Write::Delete("a"))).unwrap());
    world.settle().and_then(|()| world.check_disks()).and_then(|()| world.check_nothing_is_left()).unwrap();
}

/// The standby still has an archived object that its unreachable primary deletes.
#[test]
fn an_old_primary_deletes_nothing_in_the_archive() {
    let Some(clock) = TestClock::take() else { return };
    let (time, features) = (Time::new(clock), BTreeSet::from([Feature::Archive]));
    let mut world = World::start(&time, &features).unwrap();
    let cold =
        BucketSettings { has_trash: false, expires: false, archives: true, ..settings(BucketKind::Plain) };
    let steps = [
        Step::CreateBucket(0, cold),
        Step::Write(0, Sender::Root, Write::PutCold("a", PIECE)),
        Step::AddStandby,
        Step::Settle,
        Step::TakeOver(Some((0, "a"))),
        Step::Settle,
        Step::FailOver,
        Step::PassSeconds,
        Step::Settle,
    ];
    steps.iter().for_each(|step| assert!(world.play(step).unwrap(), "{step:?} has no effect"));
}

#[test]
fn the_standby_outlasts_old_disks_and_a_lost_part_of_its_primary() {
    let Some(clock) = TestClock::take() else { return };
    let steps = [
        Step::CreateBucket(0, settings(BucketKind::Plain)),
        Step::AddStandby,
        Step::StartOnOldDisks((0, "a", PIECE)),
        Step::LosePart(0),
    ];
    let (time, features) = (Time::new(clock), BTreeSet::new());
    let mut world = World::start(&time, &features).unwrap();
    steps.iter().for_each(|step| assert!(world.play(step).unwrap(), "{step:?} has no effect"));
    world.settle().unwrap();
}

/// The standby and a backup have packs of their own, or none.
#[test]
fn the_members_of_a_lost_pack_come_back_from_the_standby_or_a_backup() {
    let Some(clock) = TestClock::take() else { return };
    let (time, features) = (Time::new(clock), BTreeSet::from([Feature::Packs]));
    for has_standby in [true, false] {
        let mut world = World::start(&time, &features).unwrap();
        let put = |key| Step::Write(0, Sender::Root, Write::Put(key, PIECE));
        let play = |world: &mut World, steps: &[Step]| {
            steps.iter().for_each(|step| assert!(world.play(step).unwrap(), "{step:?} has no effect"));
        };
        play(&mut world, &[Step::CreateBucket(0, settings(BucketKind::Plain)), put("a"), put("b")]);
        if has_standby {
            play(&mut world, &[Step::AddStandby]);
        } else {
            let location = world.backup_location(false);
            world.add_backup_plan(&location).unwrap();
        }
        play(&mut world, &[Step::Settle, Step::Pack]);
        let one_pack =
            || Some(world.sites[0].part_files()).filter(|files| files.len() == 3).ok_or_else(String::new);
        let files = time.until(one_pack).unwrap();
        assert!(world.lose_files(&Vec::from_iter(&files)).unwrap());
    }
}

/// One of eight objects is too little garbage for a rewrite.
#[test]
fn an_erasure_rewrites_the_packs_of_both_sites() {
    let Some(clock) = TestClock::take() else { return };
    let (time, features) = (Time::new(clock), BTreeSet::from([Feature::Packs]));
    let mut world = World::start(&time, &features).unwrap();
    assert!(world.play(&Step::CreateBucket(0, settings(BucketKind::Plain))).unwrap());
    let bucket = world.model.buckets[0].as_ref().unwrap().name.clone();
    for number in 0..8 {
        assert_eq!(put(&world.sites[0].client(), &format!("/{bucket}/{number}"), PIECE, &[]).status, 200);
    }
    assert!(world.play(&Step::AddStandby).unwrap());
    world.await_standby().unwrap();
    world.start_packing().unwrap();
    let only_pack = |site: usize| {
        let name = |file: &std::path::PathBuf| file.file_name().unwrap().to_str().unwrap()[..32].to_owned();
        let blobs = BTreeSet::from_iter(world.sites[site].part_files().iter().map(name));
        ensure(blobs.len() == 1, || format!("site {site} has {blobs:?}")).map(|()| blobs)
    };
    let packs = [0, 1].map(|site| time.until(|| only_pack(site)).unwrap());
    assert_eq!(world.sites[0].client().delete(&format!("/{bucket}/3")).status, 204);
    world
        .command(0, "DELETE", &format!("buckets/{bucket}/trash/entries?prefix=3&exact=true"), &Value::Null)
        .unwrap();
    for (site, pack) in packs.iter().enumerate() {
        time.until(|| ensure(only_pack(site)? != *pack, || format!("site {site} keeps its pack"))).unwrap();
        assert_eq!(world.sites[site].client().get(&format!("/{bucket}/4")).body, PIECE.bytes());
    }
}

/// Without a majority, the primary still sends its rows. The election that undoes a deletion also undoes its change in the queue.
#[test]
#[cfg(feature = "failpoints")]
fn the_standby_gets_an_object_back_whose_deletion_an_election_has_undone() {
    use holdall_core::sys::failpoint;

    use crate::world::require;

    let Some(clock) = TestClock::take() else { return };
    let (time, features) = (Time::new(clock), BTreeSet::from([Feature::DiskFaults]));
    let mut world = World::start(&time, &features).unwrap();
    let put = Step::Write(0, Sender::Root, Write::Put("a", PIECE));
    for step in [Step::CreateBucket(0, settings(BucketKind::Plain)), put, Step::AddStandby, Step::Settle] {
        assert!(world.play(&step).unwrap(), "{step:?} has no effect");
    }
    let (primary, path) = (&world.sites[0], format!("/{}/a", world.model.buckets[0].as_ref().unwrap().name));
    let has_status = |site: usize, status| {
        time.until(|| {
            ensure(world.sites[site].client().get(&path).status == status, || {
                format!("no {status} on {site}")
            })
        })
    };
    let volumes = primary.ask("volumes").unwrap();
    let (leader, followers): (Vec<_>, Vec<_>) = volumes["volumes"]
        .as_array()
        .unwrap()
        .iter()
        .partition(|volume| volume["metadata"]["role"] == "leader");
    let set_faults = |action| {
        for (follower, step) in
            followers.iter().flat_map(|it| [(it, "before_write"), (it, "before_catch_up")])
        {
            failpoint::set(&format!("meta::replica::{step}::{}", follower["id"].as_str().unwrap()), action);
        }
    };
    let delete_in_one_replica = || {
        set_faults(Some(failpoint::Action::Error));
        assert_eq!(primary.client().delete(&path).status, 503);
        // If a commit of a job has failed first, the deletion was refused.
        has_status(0, 404).inspect_err(|_| set_faults(None))
    };
    let is_healthy = || require(primary.ask("status")?, |status| status["healthy"] == true);
    time.until(|| is_healthy().and_then(|_| delete_in_one_replica())).unwrap();
    has_status(1, 404).unwrap();
    let replica = std::path::Path::new(leader[0]["path"].as_str().unwrap()).join("meta");
    std::fs::rename(&replica, replica.with_file_name("lost")).unwrap();
    has_status(0, 200).unwrap();
    set_faults(None);
    has_status(1, 200).unwrap();
    time.until(is_healthy).unwrap();
}

#[test]
#[cfg(feature = "failpoints")]
fn a_user_is_revoked_while_the_disks_are_full() {
    let Some(clock) = TestClock::take() else { return };
    let (time, features) = (Time::new(clock), BTreeSet::new());
    let world = World::start(&time, &features).unwrap();
    assert!(world.fill_volumes(0));
    let (site, ann) = (&world.sites[0], world.model.keys_of("ann").next().unwrap());
    assert_eq!(site.client().put("/bucket", "").status, 507);
    assert_eq!(site.admin_client().delete("/admin/v1/users/ann?only_access=true").status, 204);
    assert_eq!(world.client_of(site, ann).get("/").code(), "InvalidAccessKeyId");
}

#[test]
#[cfg(feature = "failpoints")]
fn a_copy_or_move_that_full_disks_refuse_leaves_no_task() {
    let Some(clock) = TestClock::take() else { return };
    let (time, features) = (Time::new(clock), BTreeSet::from([Feature::Drive]));
    let mut world = World::start(&time, &features).unwrap();
    assert!(world.play(&Step::CreateBucket(0, settings(BucketKind::Plain))).unwrap());
    let bucket = world.model.buckets[0].as_ref().unwrap().name.clone();
    assert_eq!(put(&world.sites[0].client(), &format!("/{bucket}/a"), PIECE, &[]).status, 200);
    for (method, to) in [("COPY", "b"), ("MOVE", "c")] {
        assert!(world.fill_volumes(0));
        // The client makes room after 507, and repeats the request.
        assert_eq!(world.webdav(method, &bucket, "a", Some(to), b"").status, 201, "{method}");
    }
    assert_eq!(put(&world.sites[0].client(), &format!("/{bucket}/folder/a"), PIECE, &[]).status, 200);
    assert!(world.fill_volumes(0));
    // The repetition finds the destination, so the first request has not deleted it.
    assert_eq!(world.webdav("COPY", &bucket, "b", Some("folder"), b"").status, 204);
}

#[test]
#[cfg(feature = "failpoints")]
fn access_is_narrowed_while_the_disks_are_full() {
    let Some(clock) = TestClock::take() else { return };
    let (time, features) = (Time::new(clock), BTreeSet::new());
    let world = World::start(&time, &features).unwrap();
    let (site, root) = (&world.sites[0], world.sites[0].client());
    let send =
        |request: crate::harness::client::RequestBuilder<'_>| crate::world::success(request.send()).unwrap();
    let with_acl = |path: &str, acl| send(root.request("PUT", path).header("x-amz-acl", acl));
    let policy = |prefix: &str| {
        let statement = format!(
            r#"{{"Effect":"Allow","Principal":"*","Action":"s3:GetObject","Resource":"arn:aws:s3:::open/{prefix}*"}}"#
        );
        send(
            root.request("PUT", "/open?policy")
                .body(format!(r#"{{"Version":"2012-10-17","Statement":[{statement}]}}"#)),
        )
    };
    let is_public = |path| root.request("GET", path).anonymous().send().status == 200;
    send(root.request("PUT", "/open").header("x-amz-object-ownership", "ObjectWriter"));
    send(root.request("DELETE", "/open?publicAccessBlock"));
    for path in ["/open/by-acl", "/open/in-a", "/open/in-b", "/open?acl"] {
        with_acl(path, if path.contains("acl") { "public-read" } else { "private" });
    }
    policy("in-");
    let tags = "<Tagging><TagSet><Tag><Key>a</Key><Value>b</Value></Tag></TagSet></Tagging>";
    send(root.request("PUT", "/open/in-a?tagging").body(tags));
    world.iam("AddUserToGroup", "GroupName=listers&UserName=ann").unwrap();
    assert!(world.fill_volumes(0));
    assert_eq!(root.put("/open/in-b?tagging", tags).status, 507);

    let block = "<PublicAccessBlockConfiguration><RestrictPublicBuckets>true</RestrictPublicBuckets></PublicAccessBlockConfiguration>";
    let changes: [(&str, &dyn Fn() -> _); 4] = [
        ("/open/by-acl", &|| with_acl("/open/by-acl?acl", "private")),
        ("/open", &|| with_acl("/open?acl", "private")),
        ("/open/in-a", &|| policy("in-b")),
        ("/open/in-b", &|| send(root.request("PUT", "/open?publicAccessBlock").body(block))),
    ];
    for (path, change) in changes {
        assert!(is_public(path), "{path}");
        change();
        assert!(!is_public(path), "{path}");
        change();
    }
    assert_eq!(root.delete("/open/in-a?tagging").status, 204);
    let ann = world.client_of(site, world.model.keys_of("ann").next().unwrap());
    assert_eq!(ann.get("/open").status, 200);
    let iam = |form: String| {
        crate::world::success(root.call("iam", &format!("Version=2010-05-08&{form}"))).unwrap()
    };
    let deny = holdall::auth::sign::encoded(&crate::people::LIST_ALL.replace("Allow", "Deny")).to_string();
    let arn = crate::world::elements(
        &iam(format!("Action=CreatePolicy&PolicyName=deny&PolicyDocument={deny}")),
        "Arn",
    );
    iam(format!("Action=AttachUserPolicy&UserName=ann&PolicyArn={}", holdall::auth::sign::encoded(&arn[0])));
    assert_eq!(ann.get("/open").status, 403);
}

#[test]
fn a_request_for_a_pass_releases_no_hold() {
    let Some(clock) = TestClock::take() else { return };
    let (time, features) = (Time::new(clock), BTreeSet::new());
    let world = World::start(&time, &features).unwrap();
    let state = |command| {
        world.command(0, "POST", &format!("jobs/trash/{command}"), &Value::Null).unwrap()["state"].clone()
    };
    time.set_wrong(400);
    world.pass_seconds();
    for _ in 0..2 {
        assert_eq!(state("start"), "paused");
        world.pass_seconds();
    }
    state("resume");
    assert_ne!(state("start"), "paused");
}
