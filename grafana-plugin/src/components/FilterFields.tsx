import { InlineField, InlineLabel, MultiCombobox } from '@grafana/ui';
import React, { useId, type ComponentProps } from 'react';

import type { LeaderDatasource } from '../datasource';
import type { Filter, NameKind } from '../types';

interface Props {
  datasource: LeaderDatasource;
  filter: Filter;
  kinds?: readonly NameKind[];
  onChange: (filter: Filter) => void;
}

const everyKind: readonly NameKind[] = ['targets', 'databases', 'locks'];
const labels: Record<NameKind, string> = { targets: 'Targets', databases: 'Databases', locks: 'Locks' };

/** FilterFields selects targets, databases and locks. Users can also enter variables. */
export function FilterFields({ datasource, filter, kinds = everyKind, onChange }: Props) {
  const id = useId();
  return (
    <>
      {kinds.map((kind) => (
        <InlineField
          key={kind}
          label={
            // MultiCombobox supports only aria-labelledby.
            <InlineLabel
              id={`${id}-${kind}`}
              width={14}
              tooltip="Leave empty to select all. You can also enter a name or a variable."
            >
              {labels[kind]}
            </InlineLabel>
          }
        >
          <LabelledCombobox
            labelId={`${id}-${kind}`}
            width={40}
            placeholder="All"
            createCustomValue
            value={filter[kind] ?? []}
            options={async (typed) => {
              const names = await datasource.names(kind, { ...filter, [kind]: [] }).catch((): string[] => []);
              return names.filter((name) => name.includes(typed)).map((value) => ({ value, label: value }));
            }}
            onChange={(chosen) => onChange({ ...filter, [kind]: chosen.map(({ value }) => value) })}
          />
        </InlineField>
      ))}
    </>
  );
}

/** LabelledCombobox keeps its label in Grafana 13, whose InlineField clears the aria-labelledby of its child. */
function LabelledCombobox({ labelId, ...props }: ComponentProps<typeof MultiCombobox<string>> & { labelId: string }) {
  return <MultiCombobox {...props} aria-labelledby={labelId} />;
}
