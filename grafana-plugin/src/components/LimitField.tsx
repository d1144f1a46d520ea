import { InlineField, Input } from '@grafana/ui';
import React, { useId, useState } from 'react';

interface Props {
  limit?: number;
  placeholder: string;
  onChange: (limit: number | undefined) => void;
}

const maxLimit = 10000;

/** LimitField shows the query's limit, also after Grafana has replaced the query. It saves an edit on leaving. */
export function LimitField({ limit, placeholder, onChange }: Props) {
  const id = useId();
  const [typed, setTyped] = useState<string>();
  const save = () => {
    if (typed === undefined) {
      return;
    }
    const number = Math.round(Number(typed));
    onChange(number > 0 ? Math.min(number, maxLimit) : undefined);
    setTyped(undefined);
  };
  return (
    <InlineField
      label="Limit"
      labelWidth={14}
      htmlFor={id}
      tooltip={`Maximum number of terms, up to ${maxLimit}. The newest terms are shown.`}
    >
      <Input
        id={id}
        type="number"
        min={1}
        max={maxLimit}
        width={14}
        placeholder={placeholder}
        value={typed ?? limit ?? ''}
        onChange={(e) => setTyped(e.currentTarget.value)}
        onBlur={save}
      />
    </InlineField>
  );
}
