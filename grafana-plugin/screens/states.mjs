// States of a deployment, and how the first screens differ from those of a healthy one.
import { always, deployment, from, never, only, until, withFormerLeader } from './deployment.mjs';
import { series } from './prometheus.mjs';

const [one, none, two, unknown] = ['1 leader (green)', 'no leader (red)', '2 leaders (red)', 'unknown (grey)'];

/**
 * Both dashboards have the lists and the marks of the graph. All lines of problems and alerts are red. red says whether
 * a screen has anything red: "always", "never" or only "with rules".
 */
export const healthy = {
  red: 'never',
  replicas: one,
  database: one,
  leader: ['a'],
  problems: [],
  alerts: [],
  notWatched: [],
  marks: [],
  'standbys, gaps, overlaps': '2 (plain), 0 (plain), 0 (plain)',
  jobs: 'No exporter reports jobs.',
};

const counts = 'standbys, gaps, overlaps';
const [missing, work, lock, rules, gauge] = [
  'BackgroundLeaderMissing',
  'loops and workers',
  'the lock (no exporter)',
  'alerts (no rules)',
  'a second leader (no gauge)',
];
const stopped = { a: until(100), b: never, c: never };

const leaderless = {
  red: 'always',
  replicas: none,
  database: none,
  leader: [],
  problems: ['No replica leads', 'Nobody holds the lock'],
  alerts: [missing],
  marks: ['red'],
  [counts]: '3 (plain), 0 (plain), 0 (plain)',
};
const severalLead = {
  red: 'always',
  replicas: two,
  leader: ['b'],
  problems: ['Several replicas lead'],
  alerts: ['BackgroundLeaderMultiple'],
  marks: ['purple'],
  [counts]: '1 (plain), 0 (plain), 0 (plain)',
};
const exporterAlone = {
  replicas: 'not scraped (grey)',
  notWatched: [work, gauge],
  [counts]: `${unknown}, 0 (plain), ${unknown}`,
};
const nothing = { ...exporterAlone, database: unknown, leader: [], notWatched: ['everything (no metrics)'] };
const noExporter = { red: 'with rules', database: unknown, alerts: ['LeaderExporterDown'], notWatched: [lock] };
const oneOfTwo = {
  ...leaderless,
  ...exporterAlone,
  database: `${one}, ${none}`,
  leader: ['a'],
  problems: ['No leader in database second'],
  alerts: [`${missing} second`],
};
const faulty = (...problems) => ({ red: 'always', problems });

const unscraped = (more) => deployment({ replicasScraped: never, ...more });
const election = (name, more) => deployment({ labels: { election: name }, ...more });
const renamed = (input, old, name) => input.map((each) => ({ ...each, series: each.series.replace(old, name) }));
const secondExporter = (more) => renamed(unscraped(more), 'instance="exporter"', 'instance="second"');
const ofSQLExporter = (more) => only(/^leader_lock_(up|held|holder_info)\{/, deployment(more));
const withOnlyTheGauge = (more) => only(/^(leader_|plexsphere_background_leader\{)/, deployment(more));
const gaugeAlone = (standbys) => ({ notWatched: [work], [counts]: `${standbys} (plain), 0 (plain), ${unknown}` });
const withJobs = (jobs) => ({
  given: deployment({ jobs }),
  jobs: Object.entries(jobs)
    .map(([name, state]) => `${name}, ${state} (${{ ok: 'green', running: 'blue', paused: 'orange' }[state] ?? 'red'})`)
    .join('; '),
});
const batch = (instance, gauges) =>
  Object.entries({ running: 1, ...gauges }).map(([name, value]) =>
    series(`plexsphere_background_loop_${name}`, { deployment: 'prod', instance, loop: 'outbox' }, value)
  );
const all = (names, state) => Object.fromEntries(names.map((name) => [name, state]));
const numbered = (prefix, length) => Array.from({ length }, (_, i) => prefix + String(i).padStart(2, '0'));
const six = ['archive', 'backup', 'cleanup', 'digest', 'export', 'invoices'];
const [failing, late] = [numbered('failing-', 9), numbered('late-', 7)];
const pod = 'payments-worker-7d9f8c6b5d-x2x4q';

export const states = {
  healthy: { given: withFormerLeader() },
  'a healthy handover': { given: deployment({ terms: { a: until(480), b: from(484), c: never } }), leader: ['b'] },
  'a gap': { given: deployment({ terms: stopped }), ...leaderless },
  'a gap that has ended': {
    given: deployment({ terms: { a: until(482), b: from(490), c: never } }),
    red: 'always',
    leader: ['b'],
    alerts: ['BackgroundLeaderGap'],
    marks: ['red'],
    [counts]: '2 (plain), 1 (red), 0 (plain)',
  },
  'an overlap': { given: deployment({ terms: { a: always, b: from(100), c: never } }), ...severalLead },
  'an overlap that has ended': {
    given: deployment({ terms: { a: until(494), b: from(482), c: never } }),
    red: 'with rules',
    leader: ['b'],
    alerts: ['BackgroundLeaderOverlap'],
    marks: ['purple'],
    [counts]: '2 (plain), 0 (plain), 1 (red)',
  },
  'a leader without the lock': {
    given: deployment({ holders: stopped }),
    ...faulty('Nobody holds the lock'),
    database: none,
    leader: [],
    alerts: ['BackgroundLeaderPhantom'],
    marks: ['red'],
  },
  'psql as holder': {
    given: deployment({ terms: stopped, holders: { a: until(100), psql: from(100) } }),
    ...leaderless,
    problems: ['No replica leads', 'psql blocks the lock'],
  },
  'a foreign name': {
    given: [...deployment(), ...renamed(only(/^leader_lock_held/, deployment()), '_held', '_foreign_holder')],
    red: 'with rules',
    alerts: ['BackgroundLeaderForeignHolder app'],
  },
  'database down': {
    given: deployment({ terms: stopped, database: until(100) }),
    ...leaderless,
    database: 'no answer (grey)',
    problems: ['No replica leads', 'The exporter cannot ask db'],
    [counts]: '0 (orange), 0 (plain), 0 (plain)',
  },
  'deployment vanished': {
    given: deployment({ scraped: until(100) }),
    ...nothing,
    ...faulty('All replicas have vanished', 'The exporter has vanished'),
    alerts: [missing],
    [counts]: `${unknown}, 0 (plain), 0 (plain)`,
  },
  'replicas vanished, while a holder leads': {
    given: deployment({ replicasScraped: until(100) }),
    ...exporterAlone,
    ...faulty('All replicas have vanished'),
    alerts: [missing],
    [counts]: `${unknown}, 0 (plain), 0 (plain)`,
  },
  'nothing scraped': { given: [], ...nothing, [counts]: `${unknown}, ${unknown}, ${unknown}` },

  'replicas only': { given: only(/^plexsphere_/, deployment()), ...noExporter },
  'replicas only, no leader': {
    given: only(/^plexsphere_/, deployment({ terms: stopped })),
    ...leaderless,
    database: unknown,
    problems: ['No replica leads'],
    notWatched: [lock],
  },
  'exporter down': {
    given: [...only(/^plexsphere_/, deployment()), ...unscraped({ scraped: until(100) })],
    ...noExporter,
  },
  'exporter only': { given: unscraped(), ...exporterAlone },
  'exporter only, no leader': {
    given: unscraped({ terms: stopped }),
    ...leaderless,
    ...exporterAlone,
    problems: ['Nobody holds the lock'],
  },
  'exporter only, exporter gone': {
    given: unscraped({ scraped: until(100) }),
    ...nothing,
    ...faulty('The exporter has vanished'),
    alerts: ['LeaderExporterDown'],
  },
  'exporter only, database down': {
    given: unscraped({ database: until(100) }),
    ...exporterAlone,
    ...faulty('The exporter cannot ask db'),
    database: 'no answer (grey)',
    leader: [],
    alerts: [missing],
  },
  'sql_exporter alone': {
    given: ofSQLExporter(),
    ...exporterAlone,
    notWatched: [work, rules, gauge],
    [counts]: `${unknown}, ${unknown}, ${unknown}`,
  },
  'sql_exporter alone, no leader': {
    given: ofSQLExporter({ terms: stopped }),
    ...leaderless,
    ...exporterAlone,
    problems: ['Nobody holds the lock'],
    alerts: [],
    notWatched: [work, rules, gauge],
    [counts]: `${unknown}, ${unknown}, ${unknown}`,
  },
  'only the gauge': { given: withOnlyTheGauge(), ...gaugeAlone(2) },
  'only the gauge, two leaders': {
    given: withOnlyTheGauge({ terms: { a: always, b: from(100), c: never } }),
    ...severalLead,
    ...gaugeAlone(1),
  },
  'two exporters': { given: [...deployment(), ...secondExporter()] },
  'two exporters, one blind': { given: [...deployment(), ...secondExporter({ database: until(100) })] },
  'two exporters, no leader': {
    given: [...deployment({ terms: stopped }), ...secondExporter({ terms: stopped })],
    ...leaderless,
  },

  'an old primary': { given: deployment({ beside: { datname: 'app', terms: { d: until(-500) } } }) },
  'a second database that never had a leader': { given: unscraped({ beside: { terms: {} } }), ...exporterAlone },
  'psql has visited a second database': {
    given: unscraped({ beside: { terms: { psql: [100, 120] } } }),
    ...exporterAlone,
  },
  'one of two databases without a leader': { given: unscraped({ beside: { terms: { d: until(100) } } }), ...oneOfTwo },
  'psql as holder in one of two databases': {
    given: unscraped({ beside: { terms: { d: until(100), psql: from(100) } } }),
    ...oneOfTwo,
  },
  'two elections': {
    given: [...deployment(), ...election('mail')],
    replicas: `${one}, ${one}`,
    database: `${one}, ${one}`,
    leader: ['a', 'a (mail)'],
  },
  'two elections, one without a leader': {
    given: [...deployment(), ...election('mail', { terms: stopped })],
    ...leaderless,
    replicas: `${one}, ${none}`,
    database: `${one}, ${none}`,
    leader: ['a'],
    problems: ['No replica leads (mail)', 'Nobody holds the lock (mail)'],
    [counts]: healthy[counts],
  },
  'two services, one has vanished': {
    given: [
      ...deployment({ labels: { job: 'shop' } }),
      ...only(/^plexsphere_/, deployment({ labels: { job: 'mail', election: 'mail' }, scraped: until(100) })),
    ],
    ...faulty('All replicas have vanished (mail)'),
    alerts: [missing],
  },
  'four elections, one without a leader': {
    given: [...['backup', 'index', 'mail'].flatMap((name) => election(name)), ...election('usage', { terms: stopped })],
    ...leaderless,
    replicas: `${one}, ${one}, ${one}, ${none}`,
    database: `${one}, ${one}, ${one}, ${none}`,
    leader: ['a (backup)', 'a (index)', 'a (mail)'],
    problems: ['No replica leads (usage)', 'Nobody holds the lock (usage)'],
    [counts]: healthy[counts],
  },

  'work overdue, before its alert': { given: deployment({ due: -310 }), ...faulty('invoices is overdue') },
  'work that outlives its term, before its alert': {
    given: [...deployment(), ...batch('b', { pass_start_timestamp_seconds: -310 })],
    ...faulty('outbox hangs'),
  },
  'a failing loop, before its alert': {
    given: deployment({ failures: { invoices: 3 } }),
    ...faulty('invoices is failing'),
  },
  'a failing job that both witnesses see': {
    given: deployment({ failures: { backup: 3 }, jobs: { audit: 'ok', backup: 'failing' } }),
    ...faulty('backup is failing'),
    jobs: 'backup, failing (red); audit, ok (green)',
  },
  'a job that crashes its process': { ...withJobs({ backup: 'interrupted' }), ...faulty('backup is failing') },
  'a job that the leader lacks': { ...withJobs({ backup: 'overdue' }), ...faulty('backup is overdue') },
  'a paused job': withJobs({ backup: 'paused', audit: 'running' }),
  'an exhausted worker': {
    given: [...deployment(), series('plexsphere_worker_exhausted', { deployment: 'prod', worker: 'mailer' }, 1)],
    ...faulty('mailer is failing'),
    alerts: ['BackgroundWorkerExhausted mailer'],
  },
  'six failing jobs': { ...withJobs(all(six, 'failing')), ...faulty(...six.map((name) => `${name} is failing`)) },
  'sixteen bad jobs': {
    ...withJobs({ ...all(failing, 'failing'), ...all(late, 'overdue') }),
    ...faulty(...failing.map((name) => `${name} is failing`), ...late.map((name) => `${name} is overdue`)),
  },
  'long names': {
    given: [
      ...deployment({ labels: { deployment: 'payments-production' }, terms: { [pod]: always, b: never, c: never } }),
      series('plexsphere_worker_exhausted', { deployment: 'payments-production', worker: 'reconcile-invoices' }, 1),
    ],
    ...faulty('reconcile-invoices is failing'),
    leader: [pod],
    alerts: ['BackgroundWorkerExhausted reconcile-invoices'],
  },
};

/** Twenty deployments without a leader, for the fleet's dashboard. */
export const manyBroken = numbered('shop-', 20).flatMap((name) =>
  only(/^(leader_lock_|plexsphere_background_leader\{)/, deployment({ labels: { deployment: name }, terms: stopped }))
);
