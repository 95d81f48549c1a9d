//! Reply of a query: rows → messages to the client. Records are collected into larger messages, but only for
//! a short time.

use std::sync::Arc;
use std::time::Duration;
use std::time::Instant;

use super::Client;
use super::Error;
use super::bind::Names;
use super::bind::Query;
use super::expression::Row;
use super::fuel::Fuel;
use super::fuel::NODE_STEPS;
use super::fuel::check_query;
use super::message;
use super::output::Record;
use super::request::Format;
use super::request::Request;
use super::source::Meter;
use super::value::Value;
use crate::s3::error_code::ErrorCode;
use crate::sys::timer;

/// Size at which collected records are sent, in bytes.
const MESSAGE_BYTES: usize = 128 << 10;

/// Maximum length of a result record in bytes.
const RECORD_BYTES_MAX: usize = 1 << 20;

/// Number of steps between two checks of the client, the clock and the limit of the query.
const STEPS_PER_CHECK: u64 = 100_000;

/// Steps for reading a row, without its bytes.
const ROW_STEPS: u64 = 64;

/// Maximum delay of collected records.
const RECORDS_DELAY: Duration = Duration::from_millis(500);

/// Time between two progress messages.
const PROGRESS_INTERVAL: Duration = Duration::from_secs(1);

/// State of a reply while the query runs.
pub struct QueryReply<'a, 'c> {
    query: Query,
    names: &'a Names,
    request: &'a Request,
    client: &'a mut Client<'c>,
    meter: Arc<Meter>,
    object_bytes: u64,
    records: Vec<u8>,
    remaining: u64,
    returned: u64,
    /// Steps of all rows so far, without those for reading the bytes of the object.
    steps: u64,
    next_check: u64,
    last_progress: Instant,
}

impl<'a, 'c> QueryReply<'a, 'c> {
    /// Begins a reply.
    pub fn new(
        (query, names): (Query, &'a Names),
        request: &'a Request,
        client: &'a mut Client<'c>,
        meter: Arc<Meter>,
        object_bytes: u64,
    ) -> Self {
        Self {
            remaining: query.limit.unwrap_or(u64::MAX),
            query,
            names,
            request,
            client,
            meter,
            object_bytes,
            records: Vec::with_capacity(MESSAGE_BYTES),
            returned: 0,
            steps: 0,
            next_check: 0,
            last_progress: timer::now(),
        }
    }

    /// Processes a row. Returns false when no more rows are needed.
    pub fn row(&mut self, row: Row<'_>) -> Result<bool, Error> {
        if self.remaining == 0 {
            return Ok(false);
        }
        let steps = self.steps + self.meter.processed();
        if steps >= self.next_check {
            self.next_check = steps + STEPS_PER_CHECK;
            // A query can read a tiny column of a large Parquet file, and the same page many times.
            let is_parquet = self.request.input == Format::Parquet;
            check_query(steps, if is_parquet { self.object_bytes } else { self.meter.scanned() })?;
            self.send_due_messages()?;
        }
        let fuel = Fuel::default();
        self.evaluate(row, &fuel)?;
        self.steps += ROW_STEPS + fuel.used();
        Ok(self.remaining > 0)
    }

    /// Adds steps that were needed to read the next row.
    pub const fn add_steps(&mut self, steps: usize) {
        self.steps += steps as u64;
    }

    fn evaluate(&mut self, row: Row<'_>, fuel: &Fuel) -> Result<(), Error> {
        let matches = self.query.filter.as_ref().map_or(Ok(Some(true)), |filter| filter.holds(row, fuel))?;
        if matches != Some(true) {
            return Ok(());
        }
        if self.query.accumulators.is_empty() {
            return self.write(row, fuel);
        }
        self.query.accumulators.iter_mut().try_for_each(|accumulator| accumulator.add(row, fuel))
    }

    /// Sends the results of aggregate functions, the statistics and the end message.
    pub fn end(mut self) -> Result<(), Error> {
        if !self.query.accumulators.is_empty() && self.remaining > 0 {
            let results = self.query.accumulators.iter().map(super::aggregate::Accumulator::result);
            let results = results.collect::<Result<Vec<Value>, Error>>()?;
            self.write(Row::Aggregates(&results), &Fuel::default())?;
        }
        self.send_records()?;
        if self.request.progress_enabled {
            self.client.send(&message::progress(&self.meter, self.returned))?;
        }
        self.client.send(&message::stats(&self.meter, self.returned))?;
        self.client.send(&message::end())
    }

    fn write(&mut self, row: Row<'_>, fuel: &Fuel) -> Result<(), Error> {
        let begin = self.records.len();
        let mut record = Record::begin(&self.request.output, &mut self.records);
        // The check runs after each field, because a query can repeat a long field or delimiter many times.
        let check = |record: &Record<'_>| match record.len() > RECORD_BYTES_MAX {
            true => Err(Error::new(ErrorCode::OverMaxRecordSize)),
            false => fuel.pay(NODE_STEPS),
        };
        match (&self.query.columns, row) {
            (Some(columns), _) => {
                for (name, value) in columns {
                    record.value(name, &value.evaluate(row, fuel)?)?;
                    check(&record)?;
                }
            }
            (None, Row::Record(fields)) => {
                for (index, field) in fields.iter().enumerate() {
                    match self.names {
                        Names::Headers(headers) if index < headers.len() => {
                            record.text(&headers[index], field)
                        }
                        _ => record.text(&format!("_{}", index + 1), field),
                    }
                    check(&record)?;
                }
            }
            (None, Row::Value(Value::Struct(fields))) => {
                for (name, value) in fields {
                    record.value(name, value)?;
                    check(&record)?;
                }
            }
            (None, Row::Value(value)) => {
                record.value("_1", value)?;
                check(&record)?;
            }
            (None, Row::Aggregates(_)) => {}
        }
        record.end();
        fuel.pay(self.records.len() - begin)?;
        self.remaining -= 1;
        if self.records.len() >= MESSAGE_BYTES {
            self.send_records()?;
        }
        Ok(())
    }

    fn send_due_messages(&mut self) -> Result<(), Error> {
        let now = timer::now();
        if self.client.silence() >= RECORDS_DELAY {
            self.send_records()?;
        }
        if self.request.progress_enabled && now - self.last_progress >= PROGRESS_INTERVAL {
            self.last_progress = now;
            self.client.send(&message::progress(&self.meter, self.returned))?;
        }
        self.client.keep_alive()
    }

    fn send_records(&mut self) -> Result<(), Error> {
        if self.records.is_empty() {
            return Ok(());
        }
        self.returned += self.records.len() as u64;
        let message = message::records(&self.records);
        self.records.clear();
        self.client.send(&message)
    }
}
