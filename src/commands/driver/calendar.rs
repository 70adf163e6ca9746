//! Reads the times that an operator types, in the time zone of this machine.

use std::time::{Duration, SystemTime};

use jiff::civil::{DateTime, Time};
use jiff::{Timestamp, ToSpan, ZonedDateTime};

/// Reads `--until`: the next time that the clock shows `05:00`, or `2026-12-26 05:00`. Also returns it in full.
pub(crate) fn read_until(text: &str) -> Result<(SystemTime, String), String> {
    let until = resolve(text, &ZonedDateTime::now())?;
    let seconds = until.timestamp().as_second().unsigned_abs();
    Ok((
        SystemTime::UNIX_EPOCH + Duration::from_secs(seconds),
        until.strftime("%Y-%m-%d %H:%M %Z").to_string(),
    ))
}

fn resolve(text: &str, now: &ZonedDateTime) -> Result<ZonedDateTime, String> {
    let wrong =
        |_| "write a time of day such as 05:00, or a date and time such as '2026-12-26 05:00'".to_owned();
    let zone = now.time_zone().clone();
    let time = ["%H:%M", "%H:%M:%S"]
        .into_iter()
        .find_map(|form| Time::strptime(form, text).ok());
    let Some(time) = time else {
        let until = DateTime::strptime("%Y-%m-%d %H:%M", text.replace('T', " "))
            .and_then(|it| it.to_zoned_datetime(zone))
            .map_err(wrong)?;
        return if until > *now {
            Ok(until)
        } else {
            Err("that time has passed".to_owned())
        };
    };
    let today = now.date().to_datetime(time);
    let day = if today > now.datetime() {
        today
    } else {
        today.saturating_add(1.day())
    };
    day.to_zoned_datetime(zone).map_err(wrong)
}

/// The moment that lies `age` in the past, as the journal writes it.
pub(crate) fn write_ago(age: Duration) -> String {
    let then = Timestamp::now().checked_sub(age).unwrap_or(Timestamp::UNIX_EPOCH);
    then.max(Timestamp::UNIX_EPOCH)
        .strftime("%Y-%m-%d %H:%M:%SZ")
        .to_string()
}

/// The moment that lies `length` ahead, in the same form.
pub(crate) fn write_in(length: Duration) -> String {
    let then = Timestamp::now().checked_add(length).unwrap_or(Timestamp::MAX);
    then.strftime("%Y-%m-%d %H:%M:%SZ").to_string()
}

#[cfg(test)]
mod tests {
    use jiff::tz::TimeZone;

    use super::*;

    #[test]
    fn until_is_the_next_such_time_on_the_local_clock() {
        let berlin = TimeZone::posix("CET-1CEST,M3.5.0,M10.5.0/3").expect("a time zone");
        let cases = [
            // now, what is typed, the moment in UTC
            ("2026-12-25T23:00", "05:00", Some("2026-12-26T04:00:00Z")),
            ("2026-12-25T04:59", "5:00", Some("2026-12-25T04:00:00Z")),
            ("2026-03-28T23:00", "05:00", Some("2026-03-29T03:00:00Z")),
            (
                "2026-12-25T23:00",
                "2026-12-27 05:00",
                Some("2026-12-27T04:00:00Z"),
            ),
            ("2026-12-25T23:00", "2026-12-25 05:00", None),
            ("2026-12-25T23:00", "25:00", None),
            ("2026-12-25T23:00", "5", None),
        ];
        for (now, text, expected) in cases {
            let now = now
                .parse::<DateTime>()
                .and_then(|it| it.to_zoned_datetime(berlin.clone()))
                .expect(now);
            let until = resolve(text, &now).ok().map(|it| it.timestamp().to_string());
            assert_eq!(until.as_deref(), expected, "{text}");
        }
    }
}
