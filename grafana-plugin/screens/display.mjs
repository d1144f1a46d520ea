// Turns the answers to a panel's queries into texts and colours, with Grafana's own code. It draws nothing.
import { createRequire } from 'node:module';
import { firstValueFrom, map } from 'rxjs';

const require = createRequire(import.meta.url);
const { window } = new (require('jsdom').JSDOM)('', { url: 'http://localhost' });
Object.assign(globalThis, { window, document: window.document });
globalThis.navigator ??= window.navigator;
console.info = () => {}; // i18next advertises on the standard output
export const grafana = require('@grafana/data');

const theme = grafana.createTheme();
const hex = (color) => grafana.colorManipulator.asHexString(theme.visualization.getColorByName(color)).toLowerCase();
const colors = new Map([
  ...theme.visualization.hues.flatMap(({ shades }) => shades.map(({ name }) => [hex(name), name])),
  [hex('#8e8e8e'), 'grey'],
  [hex('text'), 'plain'],
]);

// Grafana registers the properties of each panel type. These are the ones that decide about texts and colours.
const ids = ['unit', 'noValue', 'mappings', 'thresholds', 'color', 'decimals', 'custom.cellOptions'];
const properties = ids.map((id) => ({
  id,
  path: id,
  process: (value) => value,
  shouldApply: () => true,
}));
const fieldConfigRegistry = { list: () => properties, getIfExists: (id) => properties.find((one) => one.id === id) };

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
        const matches = grafana.fieldMatchers.get(options.applyTo.id).get(options.applyTo.options);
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

const all = [...Object.values(grafana.standardTransformers), configFromData];
grafana.standardTransformersRegistry.setInit(() =>
  [...new Map(all.map((one) => [one.id, one])).values()].map((one) => ({ id: one.id, name: '', transformation: one }))
);

/** firstScreen returns the panels that are visible without a click. */
export const firstScreen = ({ panels }) => panels.filter(({ type }) => type !== 'row');

export const allPanels = ({ panels }) => panels.flatMap((panel) => (panel.type === 'row' ? panel.panels : panel));

const colorOf = ({ color }) => colors.get(hex(color)) ?? color;
const inColor = (value, text = grafana.formattedValueToString(value)) => `${text.trim()} (${colorOf(value)})`;

// byField describes each field but the time axis, under the name that a person sees.
const byField = (data, describe) =>
  Object.fromEntries(
    data.flatMap((frame) =>
      frame.fields
        .slice(1)
        .map((field) => [grafana.getFieldDisplayName(field, frame, data).trim(), describe(field, frame)])
    )
  );

const kinds = {
  stat: (context, { reduceOptions, textMode }) =>
    grafana
      .getFieldDisplayValues({ ...context, reduceOptions })
      .map(({ display }) => (textMode === 'name' ? inColor(display, display.title ?? '') : inColor(display)))
      .join(', '),

  // One object per row. Grafana shows only the first frame.
  table: ({ data: [frame], fieldConfig }) =>
    frame?.length
      ? Array.from({ length: frame.length }, (_, row) =>
          Object.fromEntries(
            frame.fields.map((field) => {
              const value = field.display(field.values[row]);
              const text = field.config.custom?.cellOptions ? inColor(value) : grafana.formattedValueToString(value);
              return [grafana.getFieldDisplayName(field, frame), text];
            })
          )
        )
      : fieldConfig.defaults.noValue,

  // The bars of each row from left to right.
  'state-timeline': ({ data }) =>
    byField(data, (field, { fields: [time] }) => {
      if (field.config.color.mode === 'thresholds') {
        throw new Error('in this colour mode, a state timeline ignores its mappings');
      }
      return [...field.values.keys()]
        .filter((i) => field.values[i] !== null)
        .sort((a, b) => time.values[a] - time.values[b])
        .map((i) => inColor(field.display(field.values[i])))
        .filter((bar, i, bars) => bar !== bars[i - 1]);
    }),

  timeseries: ({ data }) => byField(data, (field) => colorOf(grafana.getFieldSeriesColor(field, theme))),
};

/** display returns what the panel shows for these frames. */
export async function display(panel, frames) {
  // JSON has no -Infinity, so Grafana replaces null when it loads a dashboard.
  const fieldConfig = JSON.parse(JSON.stringify({ overrides: [], ...panel.fieldConfig }), (key, value) =>
    key === 'steps' ? value.map((step) => ({ ...step, value: step.value ?? -Infinity })) : value
  );
  const context = { fieldConfig, theme, fieldConfigRegistry, replaceVariables: String, timeZone: 'utc' };
  const transformed = await firstValueFrom(grafana.transformDataFrame(panel.transformations ?? [], frames));
  const data = grafana.applyFieldOverrides({ ...context, data: transformed });
  return kinds[panel.type]({ ...context, data }, panel.options);
}
