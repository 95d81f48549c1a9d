//! The days of an office: people save their documents with all kinds of programs, and some leave and join. No save may be
//! refused, every document keeps its id, its link and earlier versions, and the trash stays within its budgets.

use std::collections::BTreeSet;
use std::collections::VecDeque;

use holdall_core::sys::timer::TestClock;
use serde_json::Value;
use serde_json::json;

use crate::checks::check_health;
use crate::harness::client::Client;
use crate::harness::raw::Reply;
use crate::model::Piece;
use crate::saves::ID_REQUEST;
use crate::step::Program;
use crate::time::DAY;
use crate::time::Time;
use crate::world::World;
use crate::world::call;
use crate::world::elements;
use crate::world::ensure;
use crate::world::json_of;
use crate::world::success;

/// The quota of each home and of the team folder. The documents take 70 % of it, and 95 % while the largest one is saved.
const QUOTA: u64 = 1 << 20;

/// The sizes of the documents of one place: in the metadata, and in part files.
const SIZES: [usize; 7] = [3_000, 20_000, 60_000, 70_000, 120_000, 200_000, 260_000];

const TEAM: &str = "/dav/Team%20folders/office/";

struct Document {
    key: String,
    content: Piece,
    id: String,
    /// The token of its link.
    link: Option<String>,
}

struct Employee {
    name: String,
    /// An app password.
    password: String,
    home: String,
    documents: Vec<Document>,
}

struct Office<'a> {
    world: World<'a>,
    people: VecDeque<Employee>,
    team: String,
    /// The documents of the team folder.
    common: Vec<Document>,
    /// The homes of those who have left.
    former_homes: Vec<String>,
    saves: usize,
    /// The largest size of a home or team folder with its trash.
    bytes_max: u64,
}

impl Employee {
    fn send(
        &self,
        world: &World<'_>,
        top: &str,
        (method, key, to, body): (&str, &str, Option<&str>, &[u8]),
    ) -> Reply {
        world.webdav_as((&self.name, &self.password), method, top, key, to, body)
    }

    fn id_of(&self, world: &World<'_>, top: &str, key: &str) -> Result<String, String> {
        let reply = success(self.send(world, top, ("PROPFIND", key, None, ID_REQUEST)))?;
        Ok(elements(&reply, "oc:id").remove(0))
    }

    fn create(&self, world: &World<'_>, top: &str, key: String, length: usize) -> Result<Document, String> {
        let content = Piece { number: 0, length };
        success(self.send(world, top, ("PUT", &key, None, &content.bytes())))?;
        Ok(Document { id: self.id_of(world, top, &key)?, key, content, link: None })
    }

    fn save(
        &self,
        world: &World<'_>,
        top: &str,
        key: &str,
        content: Piece,
        program: Program,
    ) -> Result<(), String> {
        let request = |method: &str, key: &str, to: Option<&str>, body: &[u8]| {
            self.send(world, top, (method, key, to, body))
        };
        program
            .save(key, &content.bytes(), request)
            .map_err(|error| format!("{} saves {key} with {program:?}: {error}", self.name))
    }

    fn check(
        &self,
        world: &World<'_>,
        top: &str,
        Document { key, content, id, .. }: &Document,
    ) -> Result<(), String> {
        let found = success(self.send(world, top, ("GET", key, None, &[])))?;
        ensure(found.body == content.bytes(), || format!("{key} has other content"))?;
        ensure(self.id_of(world, top, key)? == *id, || format!("{key} has another id"))
    }
}

impl<'a> Office<'a> {
    fn open(world: World<'a>, people: usize) -> Result<Self, String> {
        let team =
            json_of(&world.console("PUT", "files/teams", &json!({ "name": "office", "quota": QUOTA }))?);
        let team = team["bucket"].as_str().unwrap().to_owned();
        let mut office = Self {
            world,
            people: VecDeque::new(),
            team,
            common: Vec::new(),
            former_homes: Vec::new(),
            saves: 0,
            bytes_max: 0,
        };
        (0..people).try_for_each(|_| office.hire())?;
        for length in SIZES {
            let key = office.world.new_name("common");
            office.common.push(office.people[0].create(&office.world, TEAM, key, length)?);
        }
        Ok(office)
    }

    fn console(&self) -> Client {
        self.world.sites[0].client().at(self.world.sites[0].running().console_address.unwrap())
    }

    fn hire(&mut self) -> Result<(), String> {
        let (name, text) =
            (self.world.new_name("person"), |value: &Value| value.as_str().unwrap().to_owned());
        let invitation = json!({ "name": name, "home": true, "quota": QUOTA });
        let code = &json_of(&self.world.console("POST", "invitations", &invitation)?)["code"];
        let (console, form) =
            (self.console(), json!({ "code": code, "password": "First-pass1" }).to_string());
        let session =
            json_of(&success(self.world.repeat(|| {
                console.request("POST", "/-/api/register").anonymous().body(form.clone()).send()
            }))?);
        let signed_in = console
            .with_keys(&text(&session["access_key"]), &text(&session["secret_key"]))
            .with_token(&text(&session["session_token"]));
        let ask = |path: &str, document: Value| {
            success(call(&signed_in, "POST", &format!("/-/api/{path}"), &document))
                .map(|reply| json_of(&reply))
        };
        let password = text(&ask("account/app-passwords", json!({ "name": "laptop" }))?["password"]);
        let member = json!({ "bucket": self.team, "key": "", "name": name, "access": "change" });
        self.world.console("PUT", "files/shares", &member)?;
        let mut person = Employee { name, password, home: text(&session["home"]), documents: Vec::new() };
        for length in SIZES {
            let key = self.world.new_name("document");
            let mut document = person.create(&self.world, "/dav/", key, length)?;
            let link =
                json!({ "bucket": person.home, "key": document.key, "access": "read", "expires": null });
            document.link = Some(text(&ask("share-links", link)?["token"]));
            person.documents.push(document);
        }
        self.people.push_back(person);
        Ok(())
    }

    /// The person who has been there longest leaves, and a colleague gets the home.
    fn replace_a_person(&mut self) -> Result<(), String> {
        let leaver = self.people.pop_front().unwrap();
        self.check_documents(&leaver)?;
        let handover = format!("users/{}/handover?to={}", leaver.name, self.people[0].name);
        self.world.command(0, "POST", &handover, &Value::Null)?;
        self.world.command(0, "DELETE", &format!("users/{}?force=true", leaver.name), &Value::Null)?;
        let refused = leaver.send(&self.world, TEAM, ("GET", &self.common[0].key, None, &[]));
        ensure(refused.status == 401, || format!("{} still gets {}", leaver.name, refused.status))?;
        self.former_homes.push(leaver.home);
        self.hire()
    }

    /// Everybody saves a document of their own, and a third of them one of the team. Each replaces a document every third week.
    fn work(&mut self, day: usize) -> Result<(), String> {
        for (number, person) in self.people.iter_mut().enumerate() {
            let (turn, program) = (day + number, Program::ALL[(day / 3 + number) % Program::ALL.len()]);
            let Document { key, content, .. } = &mut person.documents[turn % SIZES.len()];
            content.number = content.number.wrapping_add(1);
            let (key, content) = (key.clone(), *content);
            person.save(&self.world, "/dav/", &key, content, program)?;
            self.saves += 1;
            if turn % 3 == 0 {
                let Document { key, content, .. } = &mut self.common[turn % SIZES.len()];
                content.number = content.number.wrapping_add(1);
                person.save(&self.world, TEAM, key, *content, program)?;
                self.saves += 1;
            }
            if turn % 22 == 21 {
                let slot = turn / 22 % SIZES.len();
                success(person.send(
                    &self.world,
                    "/dav/",
                    ("DELETE", &person.documents[slot].key, None, &[]),
                ))?;
                person.documents[slot] =
                    person.create(&self.world, "/dav/", format!("report-{day}"), SIZES[slot])?;
            }
        }
        Ok(())
    }

    fn check_documents(&self, person: &Employee) -> Result<(), String> {
        for document in &person.documents {
            person.check(&self.world, "/dav/", document)?;
            if let Some(token) = &document.link {
                let open =
                    || call(&self.console(), "POST", "/-/api/share-links-open", &json!({ "token": token }));
                let opened = json_of(&self.world.repeat(open));
                ensure(opened["key"] == document.key, || {
                    format!("the link of {} gets {opened}", document.key)
                })?;
            }
        }
        Ok(())
    }

    fn trash_bytes(&self, bucket: &str) -> Result<u64, String> {
        Ok(self.world.command(0, "GET", &format!("buckets/{bucket}/trash"), &Value::Null)?["bytes"]
            .as_u64()
            .unwrap())
    }

    fn check_space(&mut self) -> Result<(), String> {
        for bucket in self.people.iter().map(|person| &person.home).chain([&self.team]) {
            let bytes = SIZES.iter().sum::<usize>() as u64 + self.trash_bytes(bucket)?;
            ensure(bytes <= 4 * QUOTA, || format!("{bucket} takes {bytes} bytes"))?;
            self.bytes_max = self.bytes_max.max(bytes);
        }
        Ok(())
    }

    /// Checks the documents, and that the disk holds no more than the counters say.
    fn close(&self) -> Result<(), String> {
        self.people.iter().try_for_each(|person| self.check_documents(person))?;
        self.common.iter().try_for_each(|document| self.people[0].check(&self.world, TEAM, document))?;
        let mut counted = 0;
        for bucket in
            self.people.iter().map(|person| &person.home).chain(&self.former_homes).chain([&self.team])
        {
            counted += SIZES.iter().sum::<usize>() as u64 + self.trash_bytes(bucket)?;
        }
        let site = &self.world.sites[0];
        self.world.time.until(|| {
            let stored: u64 =
                site.part_files().iter().filter_map(|file| Some(file.metadata().ok()?.len())).sum();
            ensure(stored <= counted, || {
                format!("the part files have {stored} bytes, and the counters {counted}")
            })?;
            check_health(site)
        })
    }
}

fn run(people: usize, days: usize) {
    let Some(clock) = TestClock::take() else { return };
    let (time, features) = (Time::new(clock), BTreeSet::new());
    let mut office = Office::open(World::start(&time, &features).unwrap(), people).unwrap();
    for day in 0..days {
        let staffed = if day % 30 == 20 { office.replace_a_person() } else { Ok(()) };
        let passed = staffed.and_then(|()| office.work(day)).and_then(|()| office.check_space());
        passed.unwrap_or_else(|error| panic!("day {day}: {error}"));
        time.pass(DAY);
        office.world.pass_seconds();
    }
    office.close().unwrap();
    println!(
        "{} saves; a place took at most {:.2} times its quota",
        office.saves,
        office.bytes_max as f64 / QUOTA as f64
    );
}

#[test]
fn three_people_work_for_six_weeks() {
    run(3, 42);
}

#[test]
#[ignore = "takes minutes: HOLDALL_TEST_OFFICE_YEAR"]
fn thirty_people_work_for_a_year() {
    run(30, 365);
}
