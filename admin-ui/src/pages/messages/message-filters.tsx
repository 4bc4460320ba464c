/** The filter controls of message tracking, which read from and write to the URL. */

import { useDebouncedCallback } from '@mantine/hooks';
import { type ReactNode, useState } from 'react';
import { useTranslation } from 'react-i18next';
import { RowButton, SubtleButton } from '#ui/components/buttons.tsx';
import { type FieldProps, TextField } from '#ui/components/fields.tsx';
import { TableFilter, TableSearch } from '#ui/components/table-controls.tsx';
import { toWallMinute } from '#ui/components/time-zone.ts';
import { type FilterName, parseTime, useTrackingUrl } from './tracking-url.ts';

const DEBOUNCE_MS = 250;

/** Writes the input to the URL after a pause. Any other change of the URL replaces the input. */
function useDebouncedFilter(name: FilterName): FieldProps<string> {
  const { filters, change } = useTrackingUrl();
  const urlValue = filters[name] ?? '';
  const [input, setInput] = useState({ text: urlValue, lastUrlValue: urlValue, lastPushed: urlValue });
  const pushToUrl = useDebouncedCallback((text: string) => {
    setInput((previous) => ({ ...previous, lastPushed: text }));
    change({ [name]: text || undefined });
  }, DEBOUNCE_MS);
  if (input.lastUrlValue !== urlValue)
    setInput({
      text: urlValue === input.lastPushed ? input.text : urlValue,
      lastUrlValue: urlValue,
      lastPushed: urlValue,
    });
  return {
    value: input.text,
    onChange(text) {
      setInput({ ...input, text });
      pushToUrl(text);
    },
  };
}

/** Leaves partial input unchanged, even if the year is incomplete. */
function toTimeInput(text: string): string {
  if (/^\d+-\d\d-\d\dT\d\d:\d\d$/.test(text)) return text;
  const atMs = parseTime(text);
  return atMs === undefined ? '' : toWallMinute(atMs);
}

function TextFilter({ name }: { name: FilterName }) {
  const { t } = useTranslation();
  const { value, onChange } = useDebouncedFilter(name);
  const isTime = name === 'since' || name === 'until';
  return (
    <TextField
      size="xs"
      flex="1 1 150px"
      maw={280}
      type={isTime ? 'datetime-local' : 'text'}
      label={t(`mailFilter.${name}`)}
      value={isTime ? toTimeInput(value) : value}
      onChange={onChange}
    />
  );
}

interface ChoiceFilterProps<Choice extends string> {
  readonly name: FilterName;
  readonly label: string;
  readonly choices: readonly Choice[];
  readonly value: Choice | undefined;
  getLabel(choice: Choice): string;
  /** Another parameter that the choice overrides. */
  readonly replaces?: FilterName;
}

export function ChoiceFilter<Choice extends string>(props: ChoiceFilterProps<Choice>) {
  const { name, label, choices, value, getLabel, replaces = name } = props;
  const { change } = useTrackingUrl();
  return (
    <TableFilter
      label={label}
      choices={choices.map((choice) => ({ value: choice, label: getLabel(choice) }))}
      value={value ?? ''}
      onChange={(choice) => change({ [replaces]: undefined, [name]: choice || undefined })}
    />
  );
}

interface FilterBarProps {
  readonly placeholder: string;
  /** The text filters behind "More filters". */
  readonly fields: readonly FilterName[];
  readonly children?: ReactNode;
  /** Further controls behind "More filters", and whether one of them is set. */
  readonly more?: { readonly controls: ReactNode; readonly isSet: boolean };
}

export function FilterBar({ placeholder, fields, children, more }: FilterBarProps) {
  const { t } = useTranslation();
  const { filters, isFiltered, clear } = useTrackingUrl();
  const search = useDebouncedFilter('search');
  const isSet = more?.isSet || fields.some((name) => filters[name]);
  const [isExpanded, setExpanded] = useState(false);
  // A filter that is set is never hidden.
  if (isSet && !isExpanded) setExpanded(true);
  return (
    <>
      <search className="sg-table-bar">
        <TableSearch placeholder={placeholder} {...search} />
        {children}
        {!isSet && (
          <RowButton aria-expanded={isExpanded} onClick={() => setExpanded(!isExpanded)}>
            {t(isExpanded ? 'mailFilter.less' : 'mailFilter.more')}
          </RowButton>
        )}
        {isFiltered && <SubtleButton onClick={clear}>{t('mailFilter.clear')}</SubtleButton>}
      </search>
      {isExpanded && (
        <div className="sg-table-bar" style={{ alignItems: 'flex-end', paddingTop: 0 }}>
          {fields.map((name) => (
            <TextFilter key={name} name={name} />
          ))}
          {more?.controls}
        </div>
      )}
    </>
  );
}
