/** The choices of an import: its list, the file's sheet and encoding, and the column mapping. */
import { Autocomplete, Checkbox, SimpleGrid, Text } from '@mantine/core';
import { useQuery } from '@tanstack/react-query';
import { useState } from 'react';
import { useTranslation } from 'react-i18next';
import type { api } from '#ui/api/client.ts';
import { INPUTS } from '#ui/api/input-bounds.ts';
import { trpc } from '#ui/api/query-client.ts';
import type { FileImport } from '#ui/api/types.ts';
import { SelectField } from '#ui/components/select-field.tsx';
import { Hint } from '#ui/components/text.tsx';

export type ImportOptions = Required<
  Omit<Parameters<typeof api.directory.preview.mutate>[0], 'base64' | 'allRows'>
>;

interface OptionsProps {
  readonly options: ImportOptions;
  onChange(change: Partial<ImportOptions>): void;
}

/** `list` is the name that the gateway has chosen. */
export function ListOptions({ list, options, onChange }: OptionsProps & { list: string | undefined }) {
  const { t } = useTranslation();
  const listsQuery = useQuery(trpc.directory.lists.queryOptions());
  const [name, setName] = useState(options.list);
  return (
    <>
      <Autocomplete
        label={t('directory.list')}
        description={t('directory.listHelp')}
        placeholder={list}
        data={listsQuery.data?.lists.map((item) => item.name) ?? []}
        value={name}
        onChange={setName}
        onBlur={() => name.trim() !== options.list && onChange({ list: name.trim() })}
        onOptionSubmit={(selected) => onChange({ list: selected })}
        // Enter would import into the list of the last preview.
        onKeyDown={(event) => {
          if (event.key !== 'Enter' || name.trim() === options.list) return;
          event.preventDefault();
          onChange({ list: name.trim() });
        }}
        {...INPUTS.directory.import.list}
      />
      <Checkbox
        label={t('directory.keepOthers')}
        checked={options.isPartial}
        onChange={(event) => onChange({ isPartial: event.currentTarget.checked })}
      />
    </>
  );
}

const ENCODINGS = INPUTS.directory.import.encoding;

export function FileOptions({ preview, options, onChange }: OptionsProps & { preview: FileImport }) {
  const { t } = useTranslation();
  return (
    <>
      {preview.sheets.length > 1 && (
        <SelectField
          label={t('userImport.sheet')}
          value={options.sheet ?? preview.sheet ?? ''}
          onChange={(sheet) => onChange({ sheet, mapping: {} })}
          data={preview.sheets}
        />
      )}
      {(preview.sample !== null || options.encoding !== null) && (
        <SelectField<(typeof ENCODINGS)[number]>
          label={t('directory.encoding')}
          description={preview.sample && t('directory.sample', { sample: preview.sample })}
          value={options.encoding ?? ENCODINGS[0]}
          onChange={(encoding) => onChange({ encoding })}
          data={ENCODINGS.map((value) => ({ value, label: t(`directory.encodings.${value}`) }))}
        />
      )}
    </>
  );
}

type Column = FileImport['columns'][number];

const ROLES = [
  'ignore',
  'address',
  'aliases',
  'sign-in-name',
  'name',
  'first-name',
  'last-name',
  'account',
  'enabled',
  'disabled',
  'groups',
  'group',
  'members',
];
const ATTRIBUTES = [
  'department',
  'title',
  'employeeType',
  'company',
  'division',
  'office',
  'city',
  'location',
  'country',
  'costCenter',
];
const COLUMNS_SHOWN_MAX = 12;

/** A wide export starts collapsed, unless there is something to check. */
export function ColumnMapping({ preview, options, onChange }: OptionsProps & { preview: FileImport }) {
  const { t } = useTranslation();
  const { columns, warnings } = preview;
  const [isInitiallyOpen] = useState(columns.length <= COLUMNS_SHOWN_MAX || warnings.length > 0);
  const selectedMapping = ({ position, role, attribute }: Column): string =>
    options.mapping[`#${position}`] ?? (attribute === null ? role : `attribute:${attribute}`);
  const mappingOptions = (column: Column) => [
    ...ROLES.map((value) => ({ value, label: t(`userImport.role.${value}`) })),
    ...[...new Set([...ATTRIBUTES, column.attribute ?? column.header, column.header])].map((name) => ({
      value: `attribute:${name}`,
      label: t('userImport.role.attribute', { name }),
    })),
  ];
  const used = columns.filter((column) => selectedMapping(column) !== 'ignore').length;
  return (
    <details open={isInitiallyOpen}>
      <Text component="summary" size="sm" fw={600}>
        {t('userImport.columns', { used, total: columns.length })}
      </Text>
      <Hint my="xs">{t('userImport.columnsHelp')}</Hint>
      <SimpleGrid cols={{ base: 1, xs: 2 }} spacing="xs">
        {columns.map((column) => (
          <SelectField
            key={column.position}
            size="xs"
            miw={0}
            label={column.header}
            description={
              <Text span inherit truncate display="block" pb={2}>
                {column.sample || '–'}
              </Text>
            }
            value={selectedMapping(column)}
            onChange={(choice) =>
              onChange({ mapping: { ...options.mapping, [`#${column.position}`]: choice } })
            }
            data={mappingOptions(column)}
          />
        ))}
      </SimpleGrid>
    </details>
  );
}
