//! Table of volumes.

use crate::cli::human;
use crate::cli::terminal::Lines;
use holdall_front::api::admin::labels::LabelledVolume;
use holdall_front::api::admin::wire::Replica;
use holdall_front::api::admin::wire::Volume;

const TITLES: [&str; 7] = ["ID", "PATH", "SIZE", "FREE", "STATE", "HEALTH", "METADATA"];

/// Returns a table with one line per volume.
pub(in crate::cli) fn table(volumes: &[Volume]) -> Lines {
    human::table(&TITLES, &volumes.iter().map(row).collect::<Vec<_>>())
}

/// Returns the same table with roles and classes.
pub(super) fn table_with_labels(volumes: &[LabelledVolume]) -> Lines {
    let labelled = |LabelledVolume { volume, role, class }: &LabelledVolume| {
        [row(volume), vec![role.clone(), class.clone().unwrap_or_else(|| "-".to_owned())]].concat()
    };
    human::table(
        &[&TITLES[..], &["ROLE", "CLASS"]].concat(),
        &volumes.iter().map(labelled).collect::<Vec<_>>(),
    )
}

fn row(volume: &Volume) -> Vec<String> {
    let Volume { id, path, state, health, capacity_bytes, available_bytes, .. } = volume;
    let free = available_bytes.map_or_else(|| "-".to_owned(), human::size);
    let health = if volume.replaced_elsewhere { format!("{health}, given up") } else { health.clone() };
    vec![
        super::short(id).to_owned(),
        path.clone(),
        human::size(*capacity_bytes),
        free,
        state.clone(),
        health,
        volume.metadata.as_ref().map_or_else(|| "-".to_owned(), replica),
    ]
}

fn replica(replica: &Replica) -> String {
    let share = || {
        let (done, total) = (replica.done_bytes?, replica.total_bytes.filter(|total| *total > 0)?);
        Some(format!(" {} %", done.min(total) * 100 / total))
    };
    let more = match replica.behind {
        Some(behind) => format!(" {behind} behind"),
        None => share().unwrap_or_default(),
    };
    format!("{}{more}", replica.role)
}
