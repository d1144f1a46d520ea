// The dashboard of the plugin. It uses only this data source.
const datasource = { type: 'plexsphere-leader-datasource', uid: '${datasource}' };
const filter = { targets: ['$target'], databases: ['$database'], locks: ['$lock'] };

const query = (queryType, more = {}) => ({ refId: 'A', datasource, queryType, ...filter, ...more });

const faultsFirst = { id: 'sortBy', options: { sort: [{ field: 'leads', desc: true }] } }; // Grafana: true < false
const table = { custom: { minWidth: 130 } }; // with 150 pixels, tables would scroll sideways
const override = (name, id, value) => ({ matcher: { id: 'byName', options: name }, properties: [{ id, value }] });
const only = (names) => ({ id: 'filterFieldsByName', options: { include: { names } } });
// The columns of a table in their order, each with its title and its width in pixels. The one without a width takes the
// rest, and wraps. If several wrapped, Grafana would make some rows too low.
function columns(all) {
  const byName = (value) => Object.fromEntries(Object.keys(all).map((name, i) => [name, value(name, i)]));
  const options = { indexByName: byName((_, i) => i), renameByName: byName((name) => all[name][0]) };
  return {
    transformations: [only(Object.keys(all)), { id: 'organize', options }],
    overrides: Object.values(all).map(([title, width]) =>
      width ? override(title, 'custom.width', width) : override(title, 'custom.wrapText', true)
    ),
  };
}
const lockColumns = { target: ['Target', 120], datname: ['Database', 165], lock: ['Lock', 195] };
const currentColumns = columns({
  ...lockColumns,
  leads: ['Leads', 80],
  state: ['State'],
  term_start: ['Held since', 190],
  waiters: ['Waiting', 72],
});
const termColumns = columns({
  start: ['Start', 190],
  end: ['End', 190],
  duration: ['Duration', 90],
  ongoing: ['Ongoing', 80],
  holder: ['Holder'],
  client_addr: ['Address', 130],
  ...lockColumns,
});
const jobColumns = columns({
  name: ['Job'],
  state: ['State', 95],
  failures: ['Failures', 72],
  last_success: ['Last success', 158],
  next_due: ['Next due', 158],
  paused_until: ['Paused until', 158],
  target: ['Target', 90],
  datname: ['Database', 110],
  lock: lockColumns.lock,
  schema: ['Schema', 72],
});
const eventColumns = columns({ time: ['Time', 190], event: ['Event', 120], ...lockColumns, text: ['Change'] });
const stat = {
  graphMode: 'none',
  reduceOptions: { calcs: ['last'], fields: '', values: false },
  text: { titleSize: 14, valueSize: 24 }, // otherwise, the names of many locks are too small to read
  wideLayout: false,
};

// The panels with their queries.
const panels = {
  leader: {
    type: 'stat',
    title: 'Leader',
    description: 'The holder of each lock at the last refresh, if it leads. Faults come first.',
    targets: [query('current')],
    transformations: [faultsFirst, only(['target', 'datname', 'lock', 'leader'])],
    fieldConfig: {
      defaults: { unit: 'string', noValue: 'unknown', color: { mode: 'fixed', fixedColor: '#8e8e8e' } },
      overrides: [
        override('leader', 'mappings', [
          {
            type: 'value',
            options: {
              'no leader': { color: 'red' },
              'several holders': { color: 'red' },
              unknown: { color: '#8e8e8e' },
            },
          },
          { type: 'regex', options: { pattern: '.+ \\(unverified\\)', result: { color: 'orange' } } },
          { type: 'regex', options: { pattern: '.+', result: { color: 'green' } } },
        ]),
      ],
    },
    options: {
      ...stat,
      colorMode: 'background_solid',
      textMode: 'value_and_name',
      text: { titleSize: 14 },
      reduceOptions: { calcs: [], fields: '/^leader$/', values: true },
    },
  },
  current: {
    type: 'table',
    title: 'Who leads',
    description: 'The current holder of each lock, and whether it leads. Grafana Live updates it between refreshes.',
    targets: [query('current', { live: true })],
    fieldConfig: {
      defaults: { unit: 'none', ...table },
      overrides: [override('leads', 'custom.cellOptions', { type: 'color-text' }), ...currentColumns.overrides],
    },
    transformations: [faultsFirst, ...currentColumns.transformations],
    options: { showHeader: true },
  },
  timeline: {
    type: 'state-timeline',
    title: 'Leaders over time',
    description:
      'Who led when. "no leader" includes the times in which psql or a silent session held the lock. Time without ' +
      'polls is unknown.',
    targets: [query('timeline')],
    fieldConfig: {
      defaults: { unit: 'none', color: { mode: 'palette-classic' }, custom: { fillOpacity: 80, lineWidth: 0 } },
      overrides: [],
    },
    options: {
      mergeValues: true,
      showValue: 'auto',
      rowHeight: 0.8,
      legend: { displayMode: 'list', placement: 'bottom', showLegend: true },
    },
  },
  jobs: {
    type: 'table',
    title: 'Jobs',
    description:
      'The scheduled jobs at the last refresh, problems first. If the exporter cannot read them, a warning next to ' +
      'the title says why. The command "leader-exporter jobs" prints the last error of each job.',
    targets: [query('jobs')],
    fieldConfig: {
      defaults: { unit: 'none', ...table },
      overrides: [
        // As the panel's default, this text would also stand for a failed query.
        { matcher: { id: 'byRegexp', options: '.*' }, properties: [{ id: 'noValue', value: '-' }] },
        override('state', 'custom.cellOptions', { type: 'color-text' }),
        ...jobColumns.overrides,
      ],
    },
    transformations: jobColumns.transformations,
    options: { showHeader: true },
  },
  leaders: {
    type: 'stat',
    title: 'Leaders now',
    description: '1 if the holder of the lock leads. 0 if the lock is free, or if its holder is psql or silent.',
    targets: [query('stats', { stat: 'leaders' })],
    fieldConfig: {
      defaults: {
        unit: 'short',
        displayName: '${__field.labels.target} ${__field.labels.datname} ${__field.labels.lock}',
        noValue: 'unknown',
        color: { mode: 'thresholds' },
        thresholds: {
          mode: 'absolute',
          steps: [
            { color: '#8e8e8e', value: null },
            { color: 'red', value: 0 },
            { color: 'green', value: 1 },
          ],
        },
      },
      overrides: [],
    },
    options: { colorMode: 'value', ...stat },
  },
  holders: {
    type: 'stat',
    title: 'Sessions that hold the lock',
    description: '1 in normal operation. Unknown if the exporter cannot reach the server.',
    targets: [query('stats', { stat: 'holders' })],
    fieldConfig: {
      defaults: {
        unit: 'short',
        displayName: '${__field.labels.target} ${__field.labels.datname} ${__field.labels.lock}',
        noValue: 'unknown',
        color: { mode: 'thresholds' },
        thresholds: {
          mode: 'absolute',
          steps: [
            { color: '#8e8e8e', value: null },
            { color: 'red', value: 0 },
            { color: 'text', value: 1 }, // a holder need not lead
            { color: 'red', value: 2 },
          ],
        },
      },
      overrides: [],
    },
    options: { colorMode: 'value', ...stat },
  },
  heartbeat: {
    type: 'stat',
    title: 'Heartbeat age',
    description:
      'Time since the last statement of the lock holder. ' +
      "Empty if the lock is free or the exporter's role cannot see it.",
    targets: [query('stats', { stat: 'heartbeat_age_seconds' })],
    fieldConfig: {
      defaults: {
        unit: 's',
        displayName: '${__field.labels.target} ${__field.labels.datname} ${__field.labels.lock}',
        noValue: 'unknown',
      },
      overrides: [],
    },
    options: { colorMode: 'none', ...stat },
  },
  terms: {
    type: 'table',
    title: 'Terms',
    description:
      'Who held which lock, newest first. ' +
      'A term starts with the first poll that shows it, and ends with the first poll after it.',
    targets: [query('terms')],
    fieldConfig: { defaults: { unit: 'none', ...table }, overrides: termColumns.overrides },
    transformations: termColumns.transformations,
    options: { showHeader: true },
  },
  events: {
    type: 'table',
    title: 'Changes',
    description: 'Changes since you opened this panel. It stays empty without a connection to Grafana Live.',
    targets: [query('events')],
    fieldConfig: { defaults: { unit: 'none', ...table }, overrides: eventColumns.overrides },
    transformations: eventColumns.transformations,
    options: { showHeader: true, sortBy: [{ displayName: 'Time', desc: true }] },
  },
};

const place = (panel, id, x, y, w, h) => ({ ...panel, id, datasource, gridPos: { x, y, w, h } });

const variable = (name, label, kind, filters) => ({
  type: 'query',
  name,
  label,
  datasource,
  query: { refId: name, kind, ...filters },
  multi: true,
  includeAll: true,
  allValue: '__all__', // a list of all names would not fit into the name of a channel
  current: { text: ['All'], value: ['$__all'] },
  refresh: 1, // only on load: a refresh would drop a selected database while its server is down
  sort: 1,
});

/** dashboard returns the dashboard in the classic schema, which all versions since 12.3 support. */
export function dashboard() {
  return {
    uid: 'plexsphere-leaders',
    title: 'Leaders',
    description: 'Who holds the locks that leader-exporter watches, and who held them before.',
    tags: ['leader-exporter'],
    schemaVersion: 41,
    editable: true,
    refresh: '30s',
    time: { from: 'now-6h', to: 'now' },
    templating: {
      list: [
        {
          type: 'datasource',
          name: 'datasource',
          label: 'Data source',
          query: 'plexsphere-leader-datasource',
          current: { text: 'default', value: 'default' }, // otherwise, Grafana takes the first by name
        },
        variable('target', 'Target', 'targets', {}),
        variable('database', 'Database', 'databases', { targets: ['$target'] }),
        variable('lock', 'Lock', 'locks', { targets: ['$target'], databases: ['$database'] }),
      ],
    },
    annotations: {
      list: [
        {
          name: 'Handovers',
          enable: true,
          iconColor: 'blue',
          datasource,
          target: query('annotations', { refId: 'Anno' }),
        },
      ],
    },
    panels: [
      place(panels.leader, 8, 0, 0, 24, 4),
      place(panels.current, 1, 0, 4, 24, 7),
      place(panels.timeline, 2, 0, 11, 24, 7),
      place(panels.jobs, 10, 0, 18, 24, 8),
      {
        type: 'row',
        id: 9,
        title: 'Numbers, terms and changes',
        collapsed: true,
        gridPos: { x: 0, y: 26, w: 24, h: 1 },
        panels: [
          place(panels.leaders, 7, 0, 27, 8, 6),
          place(panels.holders, 3, 8, 27, 8, 6),
          place(panels.heartbeat, 4, 16, 27, 8, 6),
          place(panels.terms, 5, 0, 33, 24, 8),
          place(panels.events, 6, 0, 41, 24, 8),
        ],
      },
    ],
  };
}
