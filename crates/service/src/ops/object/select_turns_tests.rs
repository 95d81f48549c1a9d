use futures_util::FutureExt as _;

use super::*;
use crate::base::AccountId;
use crate::base::Caller;

/// Returns a new session of `issuer`, as the visitor of a link has one.
fn session_of(issuer: &str, number: usize) -> Identity {
    let mut caller = Caller::root(AccountId::MAIN, "".into(), "");
    caller.arn = format!("session-{number}");
    caller.principal = Principal::FederatedUser { name: number.to_string(), issuer: issuer.to_owned() };
    Identity::Authenticated(Arc::new(caller))
}

fn at_once(issuer: &str, number: usize, processes: Option<usize>) -> Option<Turn> {
    take(&session_of(issuer, number), processes).now_or_never().map(Result::unwrap)
}

#[test]
fn the_sessions_of_one_caller_leave_a_thread_for_others() {
    let mut turns: Vec<Turn> = (0..10).filter_map(|number| at_once("ann", number, None)).collect();
    assert_eq!(turns.len(), QUERIES_MAX - 1);
    assert!(at_once("bo", 0, None).is_some());
    turns.pop();
    assert!(at_once("ann", 11, None).is_some());
}

#[test]
fn one_caller_leaves_a_process_for_others() {
    let turns = [at_once("cy", 0, Some(2)), at_once("cy", 1, Some(2)), at_once("di", 0, Some(2))];
    assert_eq!(turns.each_ref().map(Option::is_some), [true, false, true]);
    assert!(at_once("ed", 0, Some(2)).is_none());
    assert!(at_once("ed", 0, None).is_some());
}

#[test]
fn a_caller_with_too_many_waiting_queries_is_refused() {
    let caller = session_of("flo", 0);
    let mut queries: Vec<_> = (0..CALLER_QUERIES_MAX).map(|_| Box::pin(take(&caller, None))).collect();
    let turns: Vec<_> = queries.iter_mut().filter_map(|query| query.now_or_never()).collect();
    assert!(turns.iter().all(Result::is_ok));
    let refused = take(&caller, None).now_or_never().and_then(Result::err);
    assert_eq!(refused.map(|error| error.code), Some(ErrorCode::SlowDown));
}
