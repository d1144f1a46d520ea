// States of a deployment, and how the first screens differ from those of a healthy one.
import { always, from, never, until } from './deployment.mjs';

const unknown = 'unknown (grey)';

/** Titles of the deployment's panels are plain, those of the fleet start with "fleet". */
export const healthy = {
  Leader: 'a (green)',
  'Leaders now': '1 leader (green)',
  Standbys: '2 (green)',
  Gaps: '0 (green)',
  Overlaps: '0 (green)',
  'Failing work': 'none (green)',
  'Overdue work': 'none (green)',
  'Firing alerts': 'none (green)',
  'Current term': 'a, yes (green)',
  'Scheduled jobs':
    'No exporter reports jobs: there are none, or it is too old, has "jobs: none", or is not scraped. (grey)',
  'fleet: failing work, in the table': 'none (green), 0 (plain)',
  'fleet: all, with one leader': '1 (plain), 1 (plain)',
  'fleet: none, several, not scraped, no lock': '0 (green), 0 (green), 0 (green), 0 (green)',
  'fleet: holder, leaders, lock, exporter': 'a, 1 leader (green), held (green), up (green)',
  'fleet: gaps, overlaps, overdue, alerts': '0 (plain), 0 (plain), 0 (plain), 0 (plain)',
};

const handedOver = {
  Leader: 'b (green)',
  'Current term': 'b, yes (green)',
  'fleet: holder, leaders, lock, exporter': 'b, 1 leader (green), held (green), up (green)',
};

const stopped = { a: until(100), b: never, c: never };
const leaderless = {
  Leader: 'no leader (red)',
  'Leaders now': 'no leader (red)',
  Standbys: '3 (green)',
  'Failing work': unknown,
  'fleet: failing work, in the table': `${unknown}, ${unknown}`,
  'Overdue work': unknown,
  'Firing alerts': 'BackgroundLeaderMissing (red)',
  'Current term': 'nobody, no (red)',
  'fleet: all, with one leader': '1 (plain), 0 (plain)',
  'fleet: none, several, not scraped, no lock': '1 (red), 0 (green), 0 (green), 0 (green)',
  'fleet: holder, leaders, lock, exporter': 'nobody, no leader (red), free (red), up (green)',
  'fleet: gaps, overlaps, overdue, alerts': `0 (plain), 0 (plain), ${unknown}, 1 (red)`,
};

const unwatched = {
  'Failing work': 'loops and workers are not watched (grey)',
  'fleet: failing work, in the table': `loops and workers of some deployments are not watched (grey), ${unknown}`,
};

// Only replicas can tell of several leaders, or of one without the lock, so the fleet omits these two numbers.
const exporterAlone = {
  Standbys: unknown,
  Overlaps: unknown,
  ...unwatched,
  'Overdue work': unknown,
  'fleet: none, several, not scraped, no lock': '0 (green), 0 (green)',
  'fleet: gaps, overlaps, overdue, alerts': `0 (plain), ${unknown}, ${unknown}, 0 (plain)`,
};

const oneOfTwo = {
  ...leaderless,
  ...exporterAlone,
  'Current term': 'nobody, no (red); a, yes (green)',
  'fleet: none, several, not scraped, no lock': '1 (red), 0 (green)',
  'fleet: gaps, overlaps, overdue, alerts': `0 (plain), ${unknown}, ${unknown}, 1 (red)`,
};

const failing = (name) => ({
  'Failing work': `${name} (red)`,
  'fleet: failing work, in the table': `${name} (red), 1 (red)`,
});

const six = ['archive', 'backup', 'cleanup', 'digest', 'export', 'invoices'];
const sixInRed = six.map((name) => `${name} (red)`).join(', ');

export const states = {
  healthy: {},
  'a gap': { given: { terms: stopped }, ...leaderless },
  'a gap that has ended': {
    given: { terms: { a: until(482), b: from(492), c: never } },
    ...handedOver,
    Gaps: '1 (red)',
    'Firing alerts': 'BackgroundLeaderGap (red)',
    'fleet: gaps, overlaps, overdue, alerts': '1 (red), 0 (plain), 0 (plain), 1 (red)',
  },
  'an overlap': {
    given: { terms: { a: always, b: from(100), c: never } },
    Leader: 'several leaders (red)',
    'Leaders now': '2 leaders (red)',
    Standbys: '1 (green)',
    'Firing alerts': 'BackgroundLeaderMultiple (red)',
    'Current term': 'b, yes (green)',
    'fleet: all, with one leader': '1 (plain), 0 (plain)',
    'fleet: none, several, not scraped, no lock': '0 (green), 1 (red), 0 (green), 0 (green)',
    'fleet: holder, leaders, lock, exporter': 'b, 2 leaders (red), held (green), up (green)',
    'fleet: gaps, overlaps, overdue, alerts': '0 (plain), 0 (plain), 0 (plain), 1 (red)',
  },
  'an overlap that has ended': {
    given: { terms: { a: until(492), b: from(482), c: never } },
    ...handedOver,
    Overlaps: '1 (red)',
    'Firing alerts': 'BackgroundLeaderOverlap (red)',
    'fleet: gaps, overlaps, overdue, alerts': '0 (plain), 1 (red), 0 (plain), 1 (red)',
  },
  'a leader without the lock': {
    given: { holders: stopped },
    Leader: 'leader without the lock (red)',
    'Leaders now': 'leader without the lock (red)',
    'Firing alerts': 'BackgroundLeaderPhantom (red)',
    'Current term': 'nobody, no (red)',
    'fleet: all, with one leader': '1 (plain), 0 (plain)',
    'fleet: none, several, not scraped, no lock': '0 (green), 0 (green), 0 (green), 1 (red)',
    'fleet: holder, leaders, lock, exporter': 'nobody, leader without the lock (red), free (red), up (green)',
    'fleet: gaps, overlaps, overdue, alerts': '0 (plain), 0 (plain), 0 (plain), 1 (red)',
  },
  'psql as holder': {
    given: { terms: stopped, holders: { a: until(100), psql: from(100) } },
    ...leaderless,
    'Leaders now': 'lock held, but no leader (red)',
    'Current term': 'psql, no (red)',
    'fleet: holder, leaders, lock, exporter': 'psql, lock held, but no leader (red), blocked (red), up (green)',
  },
  'database down': {
    given: { terms: stopped, database: until(100) },
    ...leaderless,
    Standbys: '0 (orange)',
    'Current term': `unknown, ${unknown}`,
    'fleet: holder, leaders, lock, exporter': `unknown, no leader (red), ${unknown}, down (red)`,
  },
  'deployment vanished': {
    given: { scraped: until(100) },
    ...leaderless,
    Leader: 'no replica is scraped (red)',
    'Leaders now': unknown,
    Standbys: unknown,
    ...unwatched,
    'Current term': `unknown, ${unknown}`,
    'fleet: all, with one leader': '1 (plain)',
    'fleet: none, several, not scraped, no lock': '1 (red)',
    'fleet: holder, leaders, lock, exporter': `unknown, ${unknown}, ${unknown}, ${unknown}`,
  },
  'replicas vanished, while a holder leads': {
    given: { replicasScraped: until(100) },
    ...leaderless,
    Leader: 'no replica is scraped (red)',
    'Leaders now': unknown,
    Standbys: unknown,
    ...unwatched,
    'Current term': 'a, yes (green)',
    'fleet: none, several, not scraped, no lock': '0 (green), 1 (red)',
    'fleet: holder, leaders, lock, exporter': `a, ${unknown}, held (green), up (green)`,
  },
  "a healthy service without replicas' metrics": { given: { replicasScraped: never }, ...exporterAlone },
  'a second database that never had a leader': {
    given: { replicasScraped: never, beside: { terms: {} } },
    ...exporterAlone,
  },
  'one of two databases without a leader': {
    given: { replicasScraped: never, beside: { terms: { d: until(100) } } },
    ...oneOfTwo,
  },
  'psql as holder in one of two databases': {
    given: { replicasScraped: never, beside: { terms: { d: until(100), psql: from(100) } } },
    ...oneOfTwo,
    'Leaders now': 'lock held, but no leader (red)',
    'Current term': 'psql, no (red); a, yes (green)',
    'fleet: holder, leaders, lock, exporter': 'psql, lock held, but no leader (red), blocked (red), up (green)',
  },
  'work overdue, before its alert': {
    given: { due: -310 },
    'Overdue work': 'invoices (red)',
    'fleet: gaps, overlaps, overdue, alerts': '0 (plain), 0 (plain), 1 (red), 0 (plain)',
  },
  'a failing loop, before its alert': { given: { failures: { invoices: 3 } }, ...failing('invoices') },
  'a failing job that both witnesses see': {
    given: { failures: { backup: 3 }, jobs: { audit: 'ok', backup: 'failing' } },
    ...failing('backup'),
    'Scheduled jobs': 'backup, failing (red); audit, ok (green)',
  },
  'six failing jobs': {
    given: { jobs: Object.fromEntries(six.map((name) => [name, 'failing'])) },
    'Failing work': sixInRed,
    'fleet: failing work, in the table': `${sixInRed}, 6 (red)`,
    'Scheduled jobs': six.map((name) => `${name}, failing (red)`).join('; '),
  },
  'a job that crashes its process': {
    given: { jobs: { backup: 'interrupted' } },
    ...failing('backup'),
    'Scheduled jobs': 'backup, interrupted (red)',
  },
  'a job that the leader lacks': {
    given: { jobs: { backup: 'overdue' } },
    'Overdue work': 'backup (red)',
    'Scheduled jobs': 'backup, overdue (red)',
    'fleet: gaps, overlaps, overdue, alerts': '0 (plain), 0 (plain), 1 (red), 0 (plain)',
  },
  'a paused job': {
    given: { jobs: { audit: 'running', backup: 'paused' } },
    'Scheduled jobs': 'backup, paused (orange); audit, running (blue)',
  },
  'no rules': {
    given: { hasRules: false },
    Gaps: unknown,
    Overlaps: unknown,
    'Firing alerts': unknown,
    'fleet: gaps, overlaps, overdue, alerts': `${unknown}, ${unknown}, 0 (plain), ${unknown}`,
  },
};
