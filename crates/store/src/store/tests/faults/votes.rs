//! Changes of the metadata voters. Their steps have an order in which no start can miss a commit, whichever
//! step fails. The tests stop a change by making rosters read-only, and then check how far it got.

use super::*;
use crate::sys::timer;

impl Ward {
    /// Returns the number of voters in the roster, and the volumes that vote on commits.
    fn votes(&self) -> (usize, Vec<usize>) {
        let members = self.fixture.store.local_volumes.members();
        let replicas = self.fixture.meta.replicas();
        let number = |name: &str| {
            self.fixture.volumes.iter().position(|volume| volume.id().to_string() == name).unwrap()
        };
        let mut voting: Vec<usize> =
            replicas.iter().filter(|replica| replica.voter).map(|replica| number(&replica.name)).collect();
        voting.sort_unstable();
        (members.roster().voters().count(), voting)
    }

    /// Runs steps until there are this many voters.
    async fn tend(&self, votes: usize) {
        let begun = timer::now();
        while self.votes().0 != votes || self.votes().1.len() != votes {
            assert!(timer::since(begun) < Duration::from_secs(20), "{:?}", self.votes());
            let _ = self.fixture.store.volumes().adjust_metadata_replicas().await;
            timer::sleep(Duration::from_millis(20)).await;
        }
    }

    /// Runs steps until one fails because too few volumes accept the roster.
    async fn tend_in_vain(&self) -> (usize, usize) {
        for number in 1..=self.fixture.volumes.len() / 2 + 1 {
            self.break_volume(number, On::Changes, Fault::Errno(EIO));
        }
        let begun = timer::now();
        while self.fixture.store.volumes().adjust_metadata_replicas().await.is_ok() {
            assert!(timer::since(begun) < Duration::from_secs(20), "{:?}", self.votes());
            timer::sleep(Duration::from_millis(20)).await;
        }
        self.faults.repair();
        let (roster, voting) = self.votes();
        (roster, voting.len())
    }

    async fn drain(&self, number: usize) {
        self.fixture.store.volumes().drain(self.fixture.volumes[number].id(), true).await.unwrap();
    }
}

/// With two voters, one is enough for a start. So a roster may name two voters only if both have every
/// commit.
#[tokio::test]
async fn adding_voters_changes_roster_and_commits_in_a_safe_order() {
    let ward = Ward::new(3, 3).await;
    assert_eq!(ward.votes(), (1, vec![0]));
    assert_eq!(ward.tend_in_vain().await, (1, 2), "commits need both before a start may need one of them");
    ward.tend(2).await;
    assert_eq!(ward.tend_in_vain().await, (2, 2), "a commit with two of three needs a roster of three");
    ward.tend(3).await;
    ward.put("a", &body_of("a")).await;
    ward.get("a").await;
}

/// Two of four voters are enough for a start, so a commit must need three of them before a roster names four.
#[tokio::test]
async fn the_way_from_three_to_five_voters_has_a_safe_order() {
    let ward = Ward::new(5, 3).await;
    ward.tend(3).await;
    assert_eq!(ward.tend_in_vain().await, (3, 4));
    ward.tend(4).await;
    assert_eq!(ward.tend_in_vain().await, (4, 4));
    ward.tend(5).await;
}

#[tokio::test]
async fn a_volume_that_cannot_take_a_replica_keeps_no_other_from_getting_one() {
    for (broken, other) in [(1, 2), (2, 1)] {
        let ward = Ward::new(3, 3).await;
        // A rebuild of the replica fails too.
        #[expect(clippy::disallowed_methods, reason = "the files are obstacles, not data")]
        for name in ["meta", "meta.new"] {
            std::fs::write(ward.fixture.volumes[broken].root().join(name), "no directory").unwrap();
        }
        ward.tend(2).await;
        assert_eq!(ward.votes().1, [0, other]);
    }
}

#[tokio::test]
async fn a_voter_loses_its_vote_before_its_removal_deletes_its_replica() {
    let ward = Ward::new(3, 1).await;
    ward.tend(3).await;
    ward.drain(2).await;
    let removed = &ward.fixture.volumes[2];
    ward.fixture.store.volumes().remove(removed.id(), false).await.unwrap();
    assert_eq!(ward.votes(), (2, vec![0, 1]));
    assert!(!removed.root().join(crate::store::METADATA).exists());
    ward.put("a", &body_of("a")).await;
    ward.get("a").await;
}

#[tokio::test]
async fn a_volume_that_is_lost_before_it_votes_leaves_its_path_to_the_next_one() {
    let ward = Ward::new(3, 3).await;
    ward.tend(2).await;
    let (volumes, meta) = (ward.fixture.store.volumes(), &ward.fixture.meta);
    volumes.adjust_metadata_replicas().await.unwrap();
    let begun = timer::now();
    let learner = loop {
        let mut replicas = meta.replicas().into_iter();
        match replicas.find(|replica| !replica.voter && replica.role == crate::meta::Role::Follower) {
            Some(learner) => break learner,
            None => assert!(timer::since(begun) < Duration::from_secs(20), "{:?}", meta.replicas()),
        }
        timer::sleep(Duration::from_millis(20)).await;
    };
    let lost = ward.fixture.volumes.iter().find(|volume| volume.id().to_string() == learner.name).unwrap();
    std::fs::remove_dir_all(lost.root()).unwrap();
    volumes.check_now().await.unwrap();
    let new = volumes.replace(lost.id(), lost.root()).await.unwrap();
    while !meta.replicas().iter().any(|replica| replica.voter && replica.name == new.to_string()) {
        assert!(timer::since(begun) < Duration::from_secs(40), "{:?}", meta.replicas());
        volumes.adjust_metadata_replicas().await.unwrap();
        timer::sleep(Duration::from_millis(20)).await;
    }
    assert_eq!(meta.replicas().len(), 3);
}

#[tokio::test]
async fn no_replica_is_built_on_a_disk_that_has_just_taken_the_place_of_a_volume() {
    let ward = Ward::new(3, 3).await;
    ward.tend(2).await;
    let (volumes, voters) = (ward.fixture.store.volumes(), ward.votes().1);
    let swapped = &ward.fixture.volumes[(0..3).find(|number| !voters.contains(number)).unwrap()];
    std::fs::remove_dir_all(swapped.root()).and_then(|()| std::fs::create_dir(swapped.root())).unwrap();
    volumes.adjust_metadata_replicas().await.unwrap();
    let begun = timer::now();
    let has_failed = |it: &crate::meta::ReplicaStatus| matches!(it.role, crate::meta::Role::Failed { .. });
    while !ward.fixture.meta.replicas().iter().any(has_failed) {
        assert!(timer::since(begun) < Duration::from_secs(20), "{:?}", ward.fixture.meta.replicas());
        timer::sleep(Duration::from_millis(20)).await;
    }
    volumes.check_now().await.unwrap();
    volumes.adjust_metadata_replicas().await.unwrap();
    assert_eq!(
        (ward.fixture.meta.replicas().len(), std::fs::read_dir(swapped.root()).unwrap().count()),
        (2, 0)
    );
}

#[tokio::test]
async fn removing_voters_changes_roster_and_commits_in_a_safe_order() {
    let ward = Ward::new(3, 1).await;
    ward.tend(3).await;
    ward.drain(2).await;
    assert_eq!(ward.tend_in_vain().await, (3, 2), "both have everything before a roster names them alone");
    ward.tend(2).await;
    assert_eq!(ward.votes().1, [0, 1]);
    ward.drain(1).await;
    assert_eq!(
        ward.tend_in_vain().await,
        (2, 2),
        "no commit of one alone while a start may do with the other"
    );
    ward.tend(1).await;
    assert_eq!(ward.votes().1, [0]);
    ward.put("a", &body_of("a")).await;
    ward.get("a").await;
}
