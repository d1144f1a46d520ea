// Computes what a state timeline would show. Grafana publishes no package that draws one.
import * as grafana from '@grafana/data';

import { inColor } from './colors';

// byField describes each field but the time axis, under the name that a person sees.
const byField = <T>(data: grafana.DataFrame[], describe: (field: grafana.Field, frame: grafana.DataFrame) => T) =>
  Object.fromEntries(
    data.flatMap((frame) =>
      frame.fields
        .slice(1)
        .map((field) => [grafana.getFieldDisplayName(field, frame, data).trim(), describe(field, frame)] as const)
    )
  );

/** bars returns the bars of each row of a state timeline, from left to right. */
export const bars = (data: grafana.DataFrame[]) =>
  byField(data, (field, { fields: [time] }) => {
    if (field.config.color?.mode === 'thresholds') {
      throw new Error('in this colour mode, a state timeline ignores its mappings');
    }
    return [...field.values.keys()]
      .filter((i) => field.values[i] !== null)
      .sort((a, b) => time?.values[a] - time?.values[b])
      .flatMap((i) => field.display?.(field.values[i]) ?? [])
      .map((value) => inColor(grafana.formattedValueToString(value), value.color))
      .filter((bar, i, all) => bar !== all[i - 1]);
  });
