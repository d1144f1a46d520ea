import { colorManipulator } from '@grafana/data';

import { theme } from './fields';

const hex = (color: string) => colorManipulator.asHexString(theme.visualization.getColorByName(color)).toLowerCase();
const names = new Map([
  ...theme.visualization.hues.flatMap(({ shades }) => shades.map(({ name }) => [hex(name), name] as const)),
  [hex('#8e8e8e'), 'grey'],
  [hex('text'), 'plain'],
  ['#f7f8fa', 'plain'], // the letters of a tile without a colour
]);

/** colorName returns Grafana's name for a colour, or else "grey" or "plain". Any other colour stays as it is. */
export const colorName = (color = '') => names.get(hex(color)) ?? color;

export const inColor = (text: string, color?: string) => `${text.trim()} (${colorName(color)})`;
