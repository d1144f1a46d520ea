// Shows the dashboards' panels sample data with Grafana's own code for values, colours and transformations.
import {
  applyFieldOverrides,
  colorManipulator,
  createTheme,
  dataFrameFromJSON,
  fieldMatchers,
  standardTransformers,
  standardTransformersRegistry,
  transformDataFrame,
} from '@grafana/data';
import { readFileSync } from 'node:fs';
import { firstValueFrom, map } from 'rxjs';
import { expect, it } from 'vitest';

import { dashboard } from './dashboard.mjs';

const read = (name) => JSON.parse(readFileSync(name, 'utf8'));
const boards = [read('../dashboards/fleet.json'), read('../dashboards/deployment.json'), dashboard()];
const panelsOf = (type) => boards.flatMap(({ panels }) => panels).filter((panel) => panel.type === type);
const theme = createTheme();
const colors = Object.fromEntries(
  ['red', 'green', 'blue', 'text', '#8e8e8e'].map((name) => [
    colorManipulator.asHexString(theme.visualization.getColorByName(name)),
    name,
  ])
);

// Grafana registers the properties of each panel type. These are the ones that decide about texts and colours.
const properties = ['unit', 'noValue', 'mappings', 'thresholds', 'color', 'decimals'].map((id) => ({
  id,
  path: id,
  process: (value) => value,
  shouldApply: () => true,
}));
const fieldConfigRegistry = { list: () => properties, getIfExists: (id) => properties.find((one) => one.id === id) };

/** show returns a function that returns the text and the colour of a value of a field. */
function show(panel, frames) {
  // JSON has no -Infinity, so Grafana replaces null when it loads a dashboard.
  const fieldConfig = JSON.parse(JSON.stringify(panel.fieldConfig), (key, value) =>
    key === 'steps' ? value.map((step) => ({ ...step, value: step.value ?? -Infinity })) : value
  );
  const data = applyFieldOverrides({ data: frames, fieldConfig, theme, fieldConfigRegistry, replaceVariables: String });
  return (frame, field) => (value) => {
    const { text, color } = data[frame].fields[field].display(value);
    return [text, colors[color] ?? color];
  };
}

const number = (name) => ({ fields: [{ name, type: 'number', values: [0, 1], config: {} }], length: 2 });

it('state timelines show words', () => {
  const words = panelsOf('state-timeline')
    .filter((panel) => panel.fieldConfig.defaults.mappings)
    .map((panel) => {
      // In this mode, the panel ignores the mappings.
      expect(panel.fieldConfig.defaults.color.mode, panel.title).not.toBe('thresholds');
      return [panel.title, ...[0, 1, null].map(show(panel, [number('x')])(0, 0))];
    });
  const unknown = ['unknown', '#8e8e8e'];
  expect(words).toEqual([
    ['Who leads', ['standby', 'blue'], ['leader', 'green'], unknown],
    ['Alerts', ['not firing', 'green'], ['firing', 'red'], expect.anything()],
    ['Exporter', ['down', 'red'], ['up', 'green'], unknown],
  ]);
});

it('numbers of problems in tables are plain if 0, else red', () => {
  const found = panelsOf('table').flatMap((panel) =>
    panel.fieldConfig.overrides
      .filter(({ properties }) => properties.some(({ id }) => id === 'thresholds'))
      .map(({ matcher }) => [matcher.options, ...[0, 1].map(show(panel, [number(matcher.options)])(0, 0))])
      .filter(([, zero]) => zero[0] === '0')
  );
  const titles = ['Firing alerts', 'Gaps', 'Overlaps', 'Failed', 'Exhausted', 'Restarts', 'Panics'];
  expect([...new Set(found.map(([title]) => title))]).toEqual(titles);
  for (const [title, zero, one] of found) {
    expect([title, zero, one]).toEqual([title, ['0', 'text'], ['1', 'red']]);
  }
});

// The transformation "Config from query results" is not in Grafana's packages. This does what its documentation says.
const configFromData = {
  id: 'configFromData',
  operator: (options) => (source) =>
    source.pipe(
      map((frames) => {
        const config = frames.find(({ refId }) => refId === options.configRefId);
        const values = (key) => {
          const { fieldName } = options.mappings.find(({ handlerKey }) => handlerKey === key);
          return config.fields.find(({ name }) => name === fieldName).values;
        };
        const pairs = values('mappings.value').map((value, i) => [value, { color: values('mappings.color')[i] }]);
        const mappings = [{ type: 'value', options: Object.fromEntries(pairs) }];
        const matches = fieldMatchers.get(options.applyTo.id).get(options.applyTo.options);
        return frames
          .filter((frame) => frame !== config)
          .map((frame) => ({
            ...frame,
            fields: frame.fields.map((field) =>
              matches(field, frame, frames) ? { ...field, config: { ...field.config, mappings } } : field
            ),
          }));
      })
    ),
};

const all = [...Object.values(standardTransformers), configFromData];
standardTransformersRegistry.setInit(() =>
  [...new Map(all.map((one) => [one.id, one])).values()].map((one) => ({ id: one.id, name: '', transformation: one }))
);

it('the lock holders of an election are one row, with a colour for each', async () => {
  const panel = panelsOf('state-timeline').find(({ title }) => title === 'Who holds the lock');
  const series = (election, holder, ...times) => ({
    refId: 'A',
    length: times.length,
    fields: [
      { name: 'Time', type: 'time', config: { interval: 1000 }, values: times },
      { name: 'Value', type: 'number', config: {}, labels: { election, holder, x: '' }, values: times.map(() => 1) },
    ],
  });
  const strings = (name, ...values) => ({ name, type: 'string', config: {}, values });
  const palette = {
    refId: 'B',
    length: 4,
    fields: [strings('holder', 'nobody', 'api-1', 'api-2'), strings('color', 'red', 'green', 'blue')],
  };
  const frames = await firstValueFrom(
    transformDataFrame(panel.transformations, [
      series('default', 'api-1', 1000, 4000),
      series('default', 'nobody', 2000),
      series('default', 'api-2', 3000),
      series('billing', 'api-2', 1000),
      palette,
    ])
  );
  expect(frames).toHaveLength(1);
  const [time, first, second] = frames[0].fields;
  expect(time.config.interval).toBe(1000); // without it, a gap would show the last holder
  expect([time.values, first.name, first.values]).toEqual([
    [1000, 4000, 2000, 3000],
    'default',
    ['api-1', 'api-1', 'nobody', 'api-2'],
  ]);
  expect([second.name, second.values]).toEqual(['billing', ['api-2', null, null, null]]);
  expect(['api-1', 'api-2', 'nobody'].map(show(panel, frames)(0, 1))).toEqual([
    ['api-1', 'green'],
    ['api-2', 'blue'],
    ['nobody', 'red'],
  ]);
});

it('the plugin gives each holder a colour of its own', () => {
  const { frames } = read('pkg/plugin/testdata/timeline.golden');
  const panel = panelsOf('state-timeline').find(({ title }) => title === 'Leaders over time');
  const data = frames.map(dataFrameFromJSON);
  const shown = new Map(
    data.flatMap(({ fields }, i) => fields[1].values.filter((value) => value !== null).map(show(panel, data)(i, 1)))
  );
  const holders = [...shown].filter(([name]) => !['no leader', 'several holders', 'unknown'].includes(name));
  expect(holders.length).toBeGreaterThan(3);
  expect(new Set(holders.map(([, color]) => color)).size).toBe(holders.length);
  expect([shown.get('no leader'), shown.get('unknown')]).toEqual(['red', '#8e8e8e']);
});

it('the plugin shows only a holder that leads in green', async () => {
  const [table, , leaders, holders] = dashboard().panels;
  const { frames } = read('pkg/plugin/testdata/current.golden');
  const data = await firstValueFrom(transformDataFrame(table.transformations, frames.map(dataFrameFromJSON)));
  expect(data[0].fields.slice(3, 7).map(({ name }) => name)).toEqual(['leads', 'verdict', 'doubt', 'holder']);
  expect([true, false, null].map(show(table, data)(0, 3))).toEqual([
    ['yes', 'green'],
    ['no', 'red'],
    ['unknown', '#8e8e8e'],
  ]);
  expect(show(table, data)(0, 4)('held')).toEqual(['held', 'text']);
  expect(show(holders, [number('x')])(0, 0)(1)).toEqual(['1', 'text']);
  expect([1, 0, null].map(show(leaders, [number('x')])(0, 0))).toEqual([
    ['1', 'green'],
    ['0', 'red'],
    ['unknown', '#8e8e8e'],
  ]);
});

it('the fleet lists faults first', async () => {
  const panel = boards[0].panels.find(({ title }) => title === 'Who leads');
  const names = panel.transformations.at(-1).options.renameByName;
  const column = (title, values) => ({
    length: 3,
    fields: [
      { name: 'deployment', type: 'string', config: {}, values: ['healthy', 'split', 'empty'] },
      { name: Object.keys(names).find((name) => names[name] === title), type: 'number', config: {}, values },
    ],
  });
  const [{ fields }] = await firstValueFrom(
    transformDataFrame(panel.transformations, [column('Leaders', [1, 2, 0]), column('Order', [2, 0, 0])])
  );
  expect(fields.map(({ values }) => values)).toEqual([
    ['split', 'empty', 'healthy'],
    [2, 0, 1],
  ]);
});
