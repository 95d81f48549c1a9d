use super::*;
use crate::sys::timer;

const SECOND: Duration = Duration::from_secs(1);

/// Sends 200 events to a simulated hook that needs `seconds` for each. Returns the number of requests that run near the end.
fn simulate(options: WebhookOptions, threads: usize, seconds: u32) -> usize {
    let (mut pace, mut now) = (WebhookPace::new(options), timer::now());
    // The requests in the order of their arrival, with the seconds that the hook has worked on them.
    let (mut requests, mut done): (Vec<(u64, u32)>, usize) = (Vec::new(), 0);
    loop {
        while requests.len() < pace.lanes(now) {
            requests.push((pace.begin(now), 0));
        }
        if done >= 200 {
            return requests.len();
        }
        now += SECOND;
        requests.iter_mut().take(threads).for_each(|(_, worked)| *worked += 1);
        for (number, _) in requests.extract_if(.., |(_, worked)| *worked == seconds) {
            pace.end(number, RequestEnd::Answered, now);
            done += 1;
        }
        assert!(
            requests.iter().all(|(number, _)| !pace.time_left(*number, now).is_zero()),
            "a request is given up"
        );
    }
}

#[test]
fn a_hook_gets_about_as_many_requests_as_it_has_threads() {
    for seconds in [1, 12, 60, 110] {
        let one = simulate(WebhookOptions::default(), 1, seconds);
        assert!((2..=6).contains(&one), "{one} requests for one thread and {seconds} s");
        assert_eq!(simulate(WebhookOptions::default(), 100, seconds), PARALLEL, "{seconds} s");
        for parallel in [1, 40] {
            assert_eq!(
                simulate(WebhookOptions { parallel: Some(parallel), timeout: None }, 100, seconds),
                parallel
            );
        }
    }
}

#[test]
fn slow_requests_make_room_for_another() {
    let (mut pace, now) = (WebhookPace::new(WebhookOptions::default()), timer::now());
    for _ in 0..PARALLEL_AT_START {
        pace.begin(now);
    }
    assert_eq!([now, now + SLACK * 2].map(|now| pace.lanes(now)), [PARALLEL_AT_START, PARALLEL_AT_START + 1]);
}

#[test]
fn an_overloaded_hook_gets_one_request_at_a_time() {
    let (mut pace, now) = (WebhookPace::new(WebhookOptions::default()), timer::now());
    for _ in 0..3 {
        let number = pace.begin(now);
        pace.end(number, RequestEnd::Overloaded, now);
    }
    assert_eq!(pace.lanes(now), 1);
}

#[test]
fn the_time_limit_grows_for_a_while_unless_it_is_set() {
    for (timeout, expected) in [(None, [TIMEOUT * 2, TIMEOUT]), (Some(SECOND), [SECOND; 2])] {
        let (mut pace, now) = (WebhookPace::new(WebhookOptions { parallel: None, timeout }), timer::now());
        let number = pace.begin(now);
        pace.end(number, RequestEnd::TimedOut, now);
        assert_eq!([now, now + EXTENSION].map(|now| pace.timeout(now)), expected);
    }
}

#[test]
fn replies_to_later_requests_do_not_extend_the_time_limit() {
    let (mut pace, now) = (WebhookPace::new(WebhookOptions::default()), timer::now());
    let [first, second, third] = [(); 3].map(|()| pace.begin(now));
    pace.end(second, RequestEnd::Answered, now + TIMEOUT);
    assert_eq!([first, third].map(|number| pace.time_left(number, now + TIMEOUT)), [Duration::ZERO, TIMEOUT]);
}
