import { DataTopic, FieldType, type DataFrame, type Field } from '@grafana/data';

/**
 * forGraph prepares a frame of annotations for a graph, and returns any other frame unchanged. A graph expects a list
 * of tags, and draws a period only if isRegion says so. Grafana adds both to a dashboard's annotations, but not to
 * those of a panel's own query.
 */
export function forGraph(frame: DataFrame): DataFrame {
  if (frame.meta?.dataTopic !== DataTopic.Annotations) {
    return frame;
  }

  const times = (name: string) => (frame.fields.find((field) => field.name === name)?.values ?? []) as number[];
  const ends = times('timeEnd');
  const isRegion: Field<boolean> = {
    name: 'isRegion',
    type: FieldType.boolean,
    config: {},
    values: times('time').map((start, row) => start !== ends[row]),
  };
  const fields = frame.fields.map((field) => (field.name === 'tags' ? splitTags(field) : field));
  return { ...frame, fields: [...fields, isRegion] };
}

function splitTags(field: Field): Field<string[]> {
  return { ...field, type: FieldType.other, values: (field.values as string[]).map((tags) => tags.split(',')) };
}
