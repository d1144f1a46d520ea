import { now, series } from './prometheus.mjs';

const start = -1000;
export const never = [Infinity, Infinity];
export const always = [start, Infinity];
export const until = (time) => [start, time];
export const from = (time) => [time, Infinity];

/** only keeps the series that match the pattern. */
export const only = (pattern, input) => input.filter((one) => pattern.test(one.series));

const within = ([begin, end], time) => begin <= time && time < end;

/**
 * deployment returns what Prometheus scrapes. terms says when each replica claims to lead, and holders when each
 * session holds the lock. failures has the leader's failures in a row by loop, and jobs the exporter's verdict by job.
 * jobTimes says by job since when it has that verdict, when it is due, and when it last succeeded.
 * replicasScraped limits when the replicas are scraped. beside is a second database, which is given in the same way.
 * The scrapes go on until end. By default, replica a leads, all is well, and the exporter reports no jobs.
 */
export function deployment({ terms = { a: always, b: never, c: never }, holders = terms, ...rest } = {}) {
  const { end = now, labels, scraped = always, database = always, due = end + 60, failures = { invoices: 0 } } = rest;
  const { replicasScraped = always, datname = 'app', beside, jobs, jobTimes } = rest;
  const metric = (name, more, value) =>
    series(name, { deployment: 'prod', ...labels, ...more }, (t) => (within(scraped, t) ? value(t) : undefined), end);

  const replicas = Object.entries(terms).flatMap(([instance, term]) => {
    const own = (name, value, more) =>
      metric(`plexsphere_background_${name}`, { instance, ...more }, (t) =>
        within(replicasScraped, t) ? value(t) : undefined
      );
    const lastTerm = (name, value) => own(name, (t) => (t >= term[0] ? value(t) : undefined), { ago: 0 });
    return [
      own('leader', (t) => within(term, t)),
      own('leader_clock_timestamp_seconds', (t) => t),
      own('leader_joined_timestamp_seconds', () => 2 * start),
      own('leader_failed_attempts_total', (t) => Math.max(0, t - database[1]) / 5),
      lastTerm('leader_term_start_timestamp_seconds', () => term[0]),
      lastTerm('leader_term_end_timestamp_seconds', (t) => Math.min(t, term[1])),
      own('loop_due_timestamp_seconds', (t) => (within(term, t) ? due : undefined), { loop: 'invoices' }),
      ...Object.entries(failures).map(([loop, count]) =>
        own('loop_consecutive_failures', (t) => (within(term, t) ? count * (t > end - 60) : 0), { loop })
      ),
    ];
  });

  const target = { instance: 'exporter', target: beside ? 'first' : 'db' };
  const lock = { ...target, datname, lock: 'background-leader' };
  const names = Object.keys(holders);
  const holder = (t) => names.findLast((name) => within(holders[name], t));
  const polled = (name, value, more) =>
    metric(`leader_lock_${name}`, { ...lock, ...more }, (t) => (within(database, t) ? value(holder(t), t) : undefined));
  const led = Object.entries(holders).flatMap(([name, term]) => (name === 'psql' ? [] : [term]));
  const ledFor = (t) => led.reduce((sum, [begin, stop]) => sum + Math.max(0, Math.min(t, stop) - begin), 0);
  const endsGap = ([begin]) => begin > 0 && !led.some((term) => term[0] < begin && term[1] > begin - 6);
  const schema = { ...target, datname, schemaname: 'public' };
  const verdicts = Object.entries(jobs ?? {}).flatMap(([loop, state]) => {
    const job = (name, value, more) => metric(`leader_job_${name}`, { ...lock, ...schema, loop, ...more }, value);
    const times = { since: end - 60, due: end + 3000, success: state === 'failing' ? undefined : 60 };
    Object.assign(times, jobTimes?.[loop]);
    return [
      job('state', (t) => t > times.since || undefined, { verdict: state }),
      job('due_timestamp_seconds', () => times.due),
      job('last_success_timestamp_seconds', () => times.success),
    ];
  });
  const all = [
    ...replicas,
    ...verdicts,
    ...(beside ? deployment({ end, replicasScraped: never, datname: 'second', ...beside }) : []),
    ...(jobs ? ['readable', 'attempts_readable'] : []).map((name) => metric(`leader_jobs_${name}`, schema, () => 1)),
    metric('leader_lock_up', target, (t) => within(database, t)),
    metric('leader_lock_database_in_recovery', target, (t) => (within(database, t) ? 0 : undefined)),
    metric('leader_lock_terms_total', lock, (t) => names.filter((name) => holders[name][0] <= t).length),
    metric('leader_lock_led_seconds_total', lock, ledFor),
    metric('leader_lock_gaps_total', lock, (t) => led.filter((term) => term[0] <= t && endsGap(term)).length),
    metric('leader_lock_last_gap_seconds', lock, () => 0),
    metric('leader_lock_last_gap_end_timestamp_seconds', lock, () => 0),
    polled('held', Boolean),
    polled('holders', Boolean),
    polled('waiters', () => 0),
    polled('led', (name) => name !== undefined && name !== 'psql'),
    polled('term_start_timestamp_seconds', (name) => name && holders[name][0]),
    polled('term_age_seconds', (name, t) => name && t - holders[name][0]),
    ...names.map((one) => polled('holder_info', (name) => name === one || undefined, { application_name: one })),
  ];
  return all.filter(({ values }) => /\d/.test(values));
}

/**
 * withFormerLeader returns a healthy deployment whose standby b has led, and has run a loop, a job and a consumer. Each
 * replica has the gauges that the library publishes for them.
 */
export function withFormerLeader() {
  const lastRun = (at) => ({
    running: 0,
    consecutive_failures: 0,
    timeout_seconds: 30,
    pass_start_timestamp_seconds: at,
    last_success_timestamp_seconds: at,
  });
  const ticking = { interval_seconds: 60, due_timestamp_seconds: (t) => t - (t % 60) + 60 };
  const work = [
    ['a', 'sweep', { ...lastRun((t) => t - (t % 60)), ...ticking }],
    ['b', 'sweep', { ...lastRun(start - 20), ...ticking }],
    ['a', 'report', { ...lastRun(0), due_timestamp_seconds: 1800 }],
    ['b', 'report', lastRun(-1800)],
    ['a', 'outbox', { running: 1 }],
    ['b', 'outbox', { running: 0 }],
  ].flatMap(([instance, loop, gauges]) =>
    Object.entries(gauges).map(([name, value]) =>
      series(`plexsphere_background_loop_${name}`, { deployment: 'prod', instance, loop }, value)
    )
  );
  return [...deployment({ terms: { a: always, b: [2 * start, start], c: never } }), ...work];
}
