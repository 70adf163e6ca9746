use super::holder::Holder;
use super::seat::{Action, Age, Reply, Seats};

/// A holder as its seats show it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Sighting {
    /// Who.
    pub holder: Holder,
    /// What is written on the seats, to the letter.
    pub text: String,
    /// When it was renewed last, on the seat where that was latest.
    pub age: Age,
    /// On how many seats.
    pub seat_count: usize,
}

impl Sighting {
    /// Whether the lock lets nobody work any more: neither its holder nor the one from whom it was taken.
    pub fn is_past(&self) -> bool {
        match self.age {
            Age::Ago(_) => self.age.is_over(self.holder.good_for()),
            // The seat knows of the lease of the holder alone.
            Age::OverLease => self.holder.good_for() == self.holder.lease,
        }
    }

    /// The holder in a part of a sentence: `root@a holds it for replace-disk (run X) since then, because: why`.
    pub fn describe(&self) -> String {
        let holder = &self.holder;
        let why = match &holder.reason {
            Some(reason) => format!(", because: {reason}"),
            None => String::new(),
        };
        let Holder {
            owner,
            runbook,
            run,
            since,
            ..
        } = holder;
        if self.is_past() {
            return format!("{owner} took it for {runbook} (run {run}) at {since}{why}");
        }
        format!("{owner} holds it for {runbook} (run {run}) since {since}{why}")
    }
}

/// What all seats have said.
#[derive(Debug, Clone, Default)]
pub(super) struct Survey {
    pub names: Vec<String>,
    pub replies: Vec<Reply>,
}

impl Survey {
    /// How many seats say one thing.
    pub fn count(&self, is_it: impl Fn(&Reply) -> bool) -> usize {
        self.replies.iter().filter(|reply| is_it(reply)).count()
    }

    /// How many seats there are.
    pub fn size(&self) -> usize {
        self.names.len()
    }

    /// How many seats are a majority.
    pub fn majority(&self) -> usize {
        self.size() / 2 + 1
    }

    /// How many seats have answered.
    pub fn answered(&self) -> usize {
        self.count(|reply| !matches!(reply, Reply::Silent(_) | Reply::Unsure(_)))
    }

    /// How many seats are ours.
    pub fn held(&self) -> usize {
        self.count(|reply| matches!(reply, Reply::Ours | Reply::Made))
    }

    /// The seats that did not answer, each with why.
    pub fn silent(&self) -> Vec<(String, String)> {
        let seats = self.names.iter().zip(&self.replies);
        let silent = seats.filter_map(|(name, reply)| match reply {
            Reply::Silent(why) | Reply::Unsure(why) => Some((name.clone(), why.clone())),
            _ => None,
        });
        silent.collect()
    }

    /// Everybody else who holds a seat, whoever holds most of them first.
    pub fn sightings(&self) -> Vec<Sighting> {
        let mut found: Vec<Sighting> = Vec::new();
        for reply in &self.replies {
            let Reply::Theirs(text, age) = reply else {
                continue;
            };
            match found.iter_mut().find(|sighting| sighting.text == *text) {
                Some(sighting) => {
                    sighting.seat_count += 1;
                    sighting.age = younger(sighting.age, *age);
                }
                None => found.push(Sighting {
                    holder: Holder::read(text),
                    text: text.clone(),
                    age: *age,
                    seat_count: 1,
                }),
            }
        }
        found.sort_by_key(|sighting| std::cmp::Reverse(sighting.seat_count));
        found
    }

    /// Those of them who keep others from the lock. What a host has kept while the lock was given back keeps nobody.
    pub fn holders(&self) -> Vec<Sighting> {
        let mut sightings = self.sightings();
        let taken: usize = sightings.iter().map(|sighting| sighting.seat_count).sum();
        if self.answered() - taken >= self.majority() {
            sightings.retain(|sighting| !sighting.is_past() || sighting.holder.degraded.is_some());
        }
        sightings
    }
}

/// Who holds a lock now, without touching it. Fails if too few seats answer to be sure that it is free.
pub async fn find_holder(seats: &dyn Seats) -> Result<Option<Sighting>, String> {
    let names = seats.names();
    let replies = (0..names.len()).map(|seat| seats.ask(seat, "nobody", &Action::Look));
    let survey = Survey {
        replies: futures_util::future::join_all(replies).await,
        names,
    };
    match survey.holders().into_iter().next() {
        None if survey.answered() < survey.majority() => Err(format!(
            "{} of {} lock nodes answered",
            survey.answered(),
            survey.size()
        )),
        holder => Ok(holder),
    }
}

fn younger(a: Age, b: Age) -> Age {
    match (a, b) {
        (Age::Ago(a), Age::Ago(b)) => Age::Ago(a.min(b)),
        (Age::OverLease, known) | (known, Age::OverLease) => known,
    }
}
