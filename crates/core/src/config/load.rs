//! Sources of settings, in this order: defaults, variables of MinIO, configuration file, environment, command line.

use std::ops::Range;
use std::path::Path;
use std::path::PathBuf;

use toml::de::DeTable;
use toml::de::DeValue;

use super::Config;
use super::Error;
use super::Report;
use super::SETTINGS;
use super::Setting;
use super::certificate_directory;
use super::default_buckets;
use super::defaults;
use super::given::Given;
use super::listen;
use super::loaded::Loaded;
use super::minio_targets;
use super::minio_variables;
use super::origin::Origin;
use super::origin::Position;
use super::paths;
use super::suggestion;
use super::typography;
use super::variable;
use super::variable::unquoted;
use crate::sys::disk::read_text_file;
use crate::sys::machine::Machine;

/// Sources of settings. Later sources override earlier ones.
#[derive(Debug, Default)]
pub struct Sources {
    /// The configuration file, if there is one.
    pub file: Option<PathBuf>,
    /// Environment variables with the prefix `HOLDALL_`, those of MinIO, and `HOME`. An empty variable counts as unset.
    pub environment: Vec<(String, String)>,
    /// Settings from the command line: key and values.
    pub flags: Vec<(&'static str, Vec<String>)>,
}

/// Beginning of the parser's message about an element of an array that follows another one without a comma.
const MISSING_COMMA: &str = "missing comma";

/// Reads all sources. The error contains all problems at once.
pub fn load(sources: &Sources, machine: &Machine) -> Result<Loaded, Error> {
    let (loaded, problems) = read(sources, machine);
    if problems.is_empty() { Ok(loaded) } else { Err(Error::new(problems)) }
}

/// Reads all sources, and checks that the settings fit together ([`Config::check`]). The error contains all problems at
/// once.
pub fn load_checked(sources: &Sources, machine: &Machine) -> Result<(Loaded, Report), Error> {
    let (loaded, mut problems) = read(sources, machine);
    let checked = loaded.config.check(machine);
    if let Err(contradictions) = &checked {
        let contradictions = contradictions.problems().iter();
        let contradictions = contradictions.filter(|problem| !loaded.follows_from_invalid(problem));
        problems.extend(contradictions.map(|problem| loaded.with_positions(problem)));
    }
    let of_site = loaded.config.site.checked().err().filter(|problem| !loaded.follows_from_invalid(problem));
    let others =
        [of_site.map(str::to_owned), loaded.config.parity_problem(), loaded.config.databases_problem()];
    problems.extend(others.iter().flatten().map(|problem| loaded.with_positions(problem)));
    match checked {
        Ok(report) if problems.is_empty() => Ok((loaded, report)),
        _ => Err(Error::new(problems)),
    }
}

/// Reads all sources, and returns the problems in them.
fn read(sources: &Sources, machine: &Machine) -> (Loaded, Vec<String>) {
    let mut loaded = Loaded::defaults(machine);
    let mut problems = Vec::new();
    if let Some(path) = &sources.file {
        problems.extend(read_file(&mut loaded, path));
    }
    problems.extend(read_environment(&mut loaded, &sources.environment));
    let of_minio =
        minio_variables::with_file(&sources.environment, &mut loaded.warnings).unwrap_or_else(|problem| {
            problems.push(problem);
            Vec::new()
        });
    let (targets, left_out) = minio_targets::read(&of_minio, &mut loaded.warnings, &mut problems);
    left_out.into_iter().for_each(|reason| loaded.leave_out(reason));
    // Targets with the same ARN are those of our own settings.
    for target in targets {
        if loaded.config.events.targets.iter().all(|other| other.arn() != target.arn()) {
            loaded.config.events.targets.push(target);
        }
    }
    for (key, values) in &sources.flags {
        let Some(setting) = SETTINGS.iter().find(|setting| setting.key == *key) else {
            continue;
        };
        let name = setting.flag.unwrap_or(setting.key);
        let texts = values.iter().map(|text| listen::resolved(&loaded, key, text)).collect();
        let problem = apply(&mut loaded, setting, &Given::new(texts), Origin::Flag(name));
        problems.extend(problem.map(|why| format!("{name}: {why}")));
    }
    for target in &loaded.config.events.targets {
        let (id, setting) = (&target.id, target.setting.as_deref().unwrap_or_default());
        problems.extend(target.check().err().map(|why| format!("{setting}: the target {id}: {why}")));
    }
    problems.extend(minio_variables::apply(&mut loaded, &of_minio));
    problems.extend(defaults::apply(&mut loaded));
    problems.extend(certificate_directory::apply(
        &mut loaded,
        minio_variables::value(&sources.environment, "HOME"),
    ));
    problems.extend(minio_variables::unmet_demands(&mut loaded, &of_minio));
    default_buckets::apply_block(&mut loaded);
    // Settings are equal whether a default is given or not. This one depends on other settings.
    let (storage, has_parity) = (&mut loaded.config.storage, loaded.config.layout.parity > 0);
    let default = storage.inline_default();
    storage.inline_limit = storage.inline_limit.filter(|limit| *limit != default || has_parity);
    (loaded, problems)
}

/// Applies the variables of Holdall. Returns the problems in them.
fn read_environment(loaded: &mut Loaded, environment: &[(String, String)]) -> Vec<String> {
    let mut problems = Vec::new();
    for (name, text) in environment.iter().filter(|(name, _)| !name.starts_with(minio_variables::PREFIX)) {
        let Some(setting) = variable::setting_of(name) else {
            report_unknown(loaded, name, text);
            continue;
        };
        let entry = (name.as_str(), text.as_str());
        if let Some(given) =
            variable::read_unless_overridden(setting, entry, environment, &mut loaded.warnings)
        {
            let origin = Origin::Variable(name.clone());
            problems.extend(apply(loaded, setting, &given, origin).map(|why| format!("{name}: {why}")));
        }
    }
    // Targets remember their setting for later messages.
    if let Some(Origin::Variable(name)) = loaded.origin("events.targets").cloned() {
        for target in &mut loaded.config.events.targets {
            target.setting = Some(format!("events.targets ({name})"));
        }
    }
    problems
}

/// Reports a variable that is no setting. Only a name that is similar to one gets a warning: commands, build scripts and cluster
/// managers have variables with the same prefix.
fn report_unknown(loaded: &mut Loaded, variable: &str, text: &str) {
    if minio_variables::is_of_service(variable, text) {
        return;
    }
    let names: Vec<String> = SETTINGS.iter().flat_map(variable::names).collect();
    if let Some(similar) = suggestion::nearest(variable, names.iter().map(String::as_str)) {
        loaded.warnings.push(format!("{variable} is not a setting and is ignored; did you mean {similar}?"));
    } else if variable.starts_with("HOLDALL_") && variable != "HOLDALL_CONFIG" {
        loaded.notes.push(format!("{variable} is not a setting of the server"));
    }
}

/// Applies a value. Returns an error message if it is not allowed.
pub(super) fn apply(loaded: &mut Loaded, setting: &Setting, given: &Given, origin: Origin) -> Option<String> {
    let expand = |text: &String| match setting.is_path {
        true => paths::expand(setting, text, &mut loaded.warnings),
        false => Ok(vec![text.clone()]),
    };
    let expanded = given.list().iter().map(expand).collect::<Result<Vec<_>, _>>();
    let expanded = expanded.map(|texts| Given::new(texts.concat()));
    let problem = match &expanded {
        Ok(given) => apply_texts(&mut loaded.config, setting, given),
        Err(why) => Some(why.clone()),
    };
    loaded.note(setting, expanded.as_ref().unwrap_or(given), origin, problem.is_none());
    problem
}

/// Applies a value that follows from the setting in `origin`, unless a source has one. Returns an error message if it is not allowed.
pub(super) fn apply_default(
    loaded: &mut Loaded,
    key: &str,
    texts: Vec<String>,
    origin: &Origin,
) -> Option<String> {
    let setting = SETTINGS.iter().find(|setting| setting.key == key && loaded.origin(key).is_none())?;
    apply(loaded, setting, &Given::new(texts), origin.clone()).map(|why| format!("{origin}: {why}"))
}

fn apply_texts(config: &mut Config, setting: &Setting, given: &Given) -> Option<String> {
    if (setting.apply)(config, given).is_some() {
        return None;
    }
    // A secret is not shown, even if it is not valid.
    let value = match setting.is_secret {
        true if given.text().is_some_and(|text| unquoted(text) != text) => {
            "the value, with the quotation marks around it,".to_owned()
        }
        true => "the value".to_owned(),
        false => format!("{:?}", given.list().join(",")),
    };
    let meant = given.text().filter(|_| !setting.is_secret);
    let meant = meant.and_then(|text| suggestion::corrected(config, setting, text));
    let meant = meant.map(|text| format!("; did you mean {text:?}?")).unwrap_or_default();
    let Setting { key, meaning, allowed, .. } = setting;
    Some(format!("{value} is not allowed; {key} ({meaning}) accepts {allowed}{meant}"))
}

/// The configuration file, for the places of problems.
struct Source<'a> {
    path: &'a Path,
    text: &'a str,
}

/// A problem in the configuration file, and the bytes of the entry or section that has it.
type Problem = (Range<usize>, String);

impl Source<'_> {
    fn line(&self, offset: usize) -> usize {
        self.text.bytes().take(offset).filter(|byte| *byte == b'\n').count() + 1
    }

    fn position(&self, offset: usize) -> Position {
        let before = self.text.get(..offset).unwrap_or(self.text);
        let column = before.chars().rev().take_while(|char| *char != '\n').count() + 1;
        Position { path: self.path.to_owned(), line: self.line(offset), column }
    }

    /// Returns the syntax errors without those that follow from others.
    fn first_errors(&self, errors: Vec<toml::de::Error>) -> Vec<Problem> {
        let mut first: Vec<Problem> = Vec::new();
        for error in errors {
            let span = error.span().unwrap_or_default();
            if first.iter().any(|(other, _)| self.line(other.start) == self.line(span.start)) {
                continue;
            }
            let rest = self.text.get(span.start..).unwrap_or_default();
            let is_value = !rest.starts_with(|char: char| char == '[' || char.is_ascii_alphabetic());
            if error.message().starts_with(MISSING_COMMA) && !is_value {
                // To the parser, the rest of the file is a part of the array.
                first.push((span, "the array before this line has no closing bracket `]`".to_owned()));
                break;
            }
            let hint = typography::hint(self.text, span.start);
            first.push((span, format!("{}{hint}", error.message())));
        }
        first
    }

    /// Returns whether a syntax error at `offset` may be the reason for a problem in `span`: they share a line, or the error
    /// is within the span, or in the header of its section.
    fn affects(&self, offset: usize, span: &Range<usize>) -> bool {
        let header =
            self.text.get(..span.start).and_then(|before| before.rfind("\n[")).map_or(0, |at| at + 1);
        let is_header = self.text[header..].starts_with('[') && self.line(header) == self.line(offset);
        is_header || span.contains(&offset) || self.line(offset) == self.line(span.start)
    }
}

/// Reads and applies the configuration file. Returns the problems in it.
fn read_file(loaded: &mut Loaded, path: &Path) -> Vec<String> {
    match read_text_file(path) {
        Ok(text) => read_text(loaded, path, &text),
        Err(error) => {
            let unexpanded = path.to_str().and_then(paths::unexpanded);
            let why = unexpanded.unwrap_or_else(|| error.to_string());
            vec![format!("the configuration file {} cannot be read: {why}", path.display())]
        }
    }
}

/// Applies the text of a configuration file. Returns the problems in it, in the order of the lines.
pub(super) fn read_text(loaded: &mut Loaded, path: &Path, text: &str) -> Vec<String> {
    let source = Source { path, text };
    let (document, errors) = DeTable::parse_recoverable(text);
    let unreadable = source.first_errors(errors);
    let mut problems = read_sections(loaded, &source, document.get_ref());
    // The parser guesses the meaning of the rest after an error.
    problems.retain(|(span, _)| !unreadable.iter().any(|(error, _)| source.affects(error.start, span)));
    problems.extend(unreadable);
    problems.sort_by_key(|(span, _)| span.start);
    problems.into_iter().map(|(span, why)| format!("{}: {why}", source.position(span.start))).collect()
}

fn read_sections(loaded: &mut Loaded, source: &Source<'_>, document: &DeTable<'_>) -> Vec<Problem> {
    let mut problems = Vec::new();
    for (section, entries) in document {
        let (name, span) = (section.get_ref(), section.span());
        match entries.get_ref().as_table() {
            None => problems.push((span, format!("{name} is outside a section; {}", place_for(name)))),
            Some(_) if keys_of(name).next().is_none() => {
                problems.push((span, format!("[{name}] is not a section; {}", sections_like(name))));
            }
            Some(entries) => problems.extend(read_entries(loaded, source, name, entries)),
        }
    }
    problems
}

/// Applies the entries of a section. An entry can be a section itself, such as `[storage.engines]`.
fn read_entries(
    loaded: &mut Loaded,
    source: &Source<'_>,
    section: &str,
    entries: &DeTable<'_>,
) -> Vec<Problem> {
    let mut problems = Vec::new();
    for (name, value) in entries {
        let inner = format!("{section}.{}", name.get_ref());
        match value.get_ref().as_table().filter(|_| keys_of(&inner).next().is_some()) {
            Some(entries) => problems.extend(read_entries(loaded, source, &inner, entries)),
            None => {
                let span = name.span().start..value.span().end;
                let origin = Origin::File(source.position(span.start));
                let problem = read_entry(loaded, (section, name.get_ref()), value.get_ref(), origin);
                problems.extend(problem.map(|why| (span, why)));
            }
        }
    }
    problems
}

/// Applies one entry of the file. Returns an error message if it is not allowed.
fn read_entry(
    loaded: &mut Loaded,
    (section, name): (&str, &str),
    value: &DeValue<'_>,
    origin: Origin,
) -> Option<String> {
    let key = format!("{section}.{name}");
    let Some(setting) = SETTINGS.iter().find(|setting| setting.key == key) else {
        let allowed: Vec<&str> = keys_of(section).collect();
        let meant = match (suggestion::nearest(name, allowed.iter().copied()), suggestion::section_of(name)) {
            (Some(similar), _) => format!("; did you mean {similar}?"),
            (None, Some(other)) => format!("; {name} belongs below [{other}]"),
            (None, None) => String::new(),
        };
        return Some(format!("{key} is not a setting{meant}; [{section}] has {}", allowed.join(", ")));
    };
    match value_texts(value, setting.many) {
        Some(texts) => apply(loaded, setting, &Given::new(texts), origin),
        None => {
            loaded.note(setting, &Given::new(Vec::new()), origin, false);
            let (Setting { meaning, allowed, .. }, kind) = (setting, value.type_str());
            Some(format!("{key} ({meaning}) accepts {allowed}, not {} {kind}", article(kind)))
        }
    }
}

/// Converts a TOML value to text; `None` for types that no setting has.
fn value_texts(value: &DeValue<'_>, many: bool) -> Option<Vec<String>> {
    match value {
        DeValue::String(text) => Some(vec![text.to_string()]),
        DeValue::Integer(number) => Some(vec![number.to_string()]),
        DeValue::Boolean(boolean) => Some(vec![boolean.to_string()]),
        DeValue::Array(values) if many => {
            values.iter().map(|value| value.get_ref().as_str().map(str::to_owned)).collect()
        }
        _ => None,
    }
}

fn article(kind: &str) -> &'static str {
    if kind.starts_with(['a', 'e', 'i', 'o', 'u']) { "an" } else { "a" }
}

/// Returns the names of the settings in a section.
fn keys_of(section: &str) -> impl Iterator<Item = &'static str> {
    SETTINGS.iter().filter_map(move |setting| setting.key.strip_prefix(section)?.strip_prefix('.'))
}

/// Returns where a setting belongs that is outside a section.
fn place_for(name: &str) -> String {
    if let Some(setting) = variable::setting_of(name) {
        return format!("in a file, this variable is the setting {}", setting.key);
    }
    match suggestion::section_of(name) {
        Some(section) => format!("write it below [{section}]"),
        None => sections(),
    }
}

/// Returns the section that a misspelled name means, or the names of all.
fn sections_like(name: &str) -> String {
    let similar = suggestion::nearest(name, section_names().into_iter());
    similar.map_or_else(sections, |similar| format!("did you mean [{similar}]?"))
}

fn sections() -> String {
    format!("the sections are [{}]", section_names().join("], ["))
}

fn section_names() -> Vec<&'static str> {
    let mut names: Vec<&str> = SETTINGS.iter().filter_map(|setting| setting.key.split('.').next()).collect();
    names.dedup();
    names
}

#[cfg(test)]
#[path = "load_tests.rs"]
mod tests;
