/** The ordered list of key servers and the search limits, which are saved together with a reason. */

import { Button, Group, Menu, TextInput } from '@mantine/core';
import { IconArrowUp, IconPencil, IconPlus, IconTrash, IconWorldSearch } from '@tabler/icons-react';
import type { TFunction } from 'i18next';
import { useState } from 'react';
import { useTranslation } from 'react-i18next';
import { api } from '#ui/api/client.ts';
import { INPUTS } from '#ui/api/input-bounds.ts';
import { trpc } from '#ui/api/query-client.ts';
import type { KeySearchState, KeySource } from '#ui/api/types.ts';
import { useCan } from '#ui/auth/use-session.ts';
import { IconButton, SecondaryButton } from '#ui/components/buttons.tsx';
import { NumberField } from '#ui/components/fields.tsx';
import { ReasonDialog } from '#ui/components/form-dialog.tsx';
import { Card, EmptyList, Surface } from '#ui/components/layout.tsx';
import type { Column } from '#ui/components/list-view.ts';
import { DataTable } from '#ui/components/lists.tsx';
import { Notice } from '#ui/components/notice.tsx';
import { BodyText, Caption } from '#ui/components/text.tsx';
import { SECOND_MS } from '#ui/components/time-units.ts';
import { type Form, splitList, useForm } from '#ui/components/use-form.ts';
import { SourceDialog } from './source-dialog.tsx';

const toSearchValues = ({ search }: KeySearchState) => ({ ...search, never: search.never.join(', ') });

type SearchValues = ReturnType<typeof toSearchValues>;

interface EditedSource {
  /** One past the end of the list for a new source. */
  readonly index: number;
  readonly source: KeySource;
}

export function SourcesForm({ state }: { state: KeySearchState }) {
  const { t } = useTranslation();
  const canEdit = useCan()('keySearch.set');
  const form = useForm(toSearchValues(state));
  const { sources, never } = form.values;
  const [editing, setEditing] = useState<EditedSource | null>(null);
  const [isSaving, setSaving] = useState(false);
  const edited = { ...form.values, never: splitList(never) };
  const isChanged = JSON.stringify(edited) !== JSON.stringify(state.search);
  const setSources = (changed: readonly KeySource[]): void => form.setValues({ sources: [...changed] });
  return (
    <>
      <SourcesTable sources={sources} onChange={setSources} onEdit={setEditing} />
      {sources.some(({ kind }) => kind === 'dane') && !state.hasResolver && (
        <Notice tone="warn">{t('keyServers.noResolver')}</Notice>
      )}
      {sources.length > 0 && <LimitsCard form={form} disabled={!canEdit} />}
      {canEdit && isChanged && (
        <Group>
          <Button onClick={() => setSaving(true)}>{t('keyServers.save')}</Button>
          <SecondaryButton onClick={form.reset}>{t('cancel')}</SecondaryButton>
        </Group>
      )}
      {editing && (
        <SourceDialog
          source={editing.source}
          otherNames={sources.filter((_, i) => i !== editing.index).map(({ name }) => name)}
          onClose={() => setEditing(null)}
          onDone={(source) => {
            setSources(sources.toSpliced(editing.index, 1, source));
            setEditing(null);
          }}
        />
      )}
      <ReasonDialog
        opened={isSaving}
        title={t('keyServers.save')}
        explanation={t('keyServers.saveText')}
        onClose={() => setSaving(false)}
        onConfirm={(reason) => api.keySearch.set.mutate({ search: edited, reason })}
        success={t('keyServers.saved')}
        invalidates={[trpc.keySearch]}
      />
    </>
  );
}

interface SourcesTableProps {
  readonly sources: readonly KeySource[];
  onChange(sources: readonly KeySource[]): void;
  onEdit(edited: EditedSource): void;
}

function SourcesTable({ sources, onChange, onEdit }: SourcesTableProps) {
  const { t } = useTranslation();
  const canEdit = useCan()('keySearch.set');
  const moveUp = (index: number, source: KeySource): void =>
    onChange(sources.toSpliced(index, 1).toSpliced(index - 1, 0, source));
  const addMenu = <AddSourceMenu onAdd={(source) => onEdit({ index: sources.length, source })} />;
  return (
    <Surface title={t('keyServers.order')} aside={canEdit && sources.length > 0 ? addMenu : undefined} flush>
      <DataTable
        bare
        ordered
        name={t('keyServers.title')}
        rows={[...sources.entries()]}
        columns={sourceColumns(t)}
        rowKey={([, { name }]) => name}
        rowActions={([index, source]) =>
          canEdit && (
            <>
              {index > 0 && (
                <IconButton
                  icon={IconArrowUp}
                  label={t('keyServers.up', { name: source.name })}
                  onClick={() => moveUp(index, source)}
                />
              )}
              <IconButton
                icon={IconPencil}
                label={t('keyServers.edit', { name: source.name })}
                onClick={() => onEdit({ index, source })}
              />
              <IconButton
                icon={IconTrash}
                label={t('keyServers.remove', { name: source.name })}
                onClick={() => onChange(sources.filter((_, i) => i !== index))}
              />
            </>
          )
        }
        empty={
          <EmptyList icon={IconWorldSearch} topic="keyServers.none" action={canEdit ? addMenu : undefined} />
        }
      />
    </Surface>
  );
}

const sourceColumns = (t: TFunction): Column<[index: number, source: KeySource]>[] => [
  { label: t('keyServers.column.position'), value: ([index]) => index + 1 },
  { label: t('list.name'), value: ([, source]) => source.name },
  {
    label: t('certificate.technology'),
    value: ([, source]) => t(`keyServers.kind.${source.kind}.name`),
    filter: true,
  },
  { label: t('list.address'), value: ([, source]) => ('server' in source ? source.server : null) },
  {
    label: t('keyServers.column.addresses'),
    value: ([, { addresses }]) =>
      addresses.length > 0
        ? t('keyServers.for', { addresses: addresses.join(', ') })
        : t('keyServers.forAll'),
  },
  {
    label: t('certificate.trust'),
    value: ([, { vouches }]) => t(vouches ? 'keyServers.believed' : 'keyServers.checked'),
  },
];

function LimitsCard({ form, disabled }: { form: Form<SearchValues>; disabled: boolean }) {
  const { t } = useTranslation();
  return (
    <Card title={t('keyServers.limits')}>
      <TextInput
        label={t('keyServers.never')}
        description={t('keyServers.neverHelp')}
        {...form.field('never')}
        disabled={disabled}
      />
      <NumberField
        label={t('keyServers.wait')}
        description={t('keyServers.waitHelp')}
        min={INPUTS.keySearch.set.search.waitMs.min / SECOND_MS}
        max={INPUTS.keySearch.set.search.waitMs.max / SECOND_MS}
        maw={280}
        disabled={disabled}
        value={form.values.waitMs / SECOND_MS}
        onChange={(seconds) => form.setValues({ waitMs: seconds * SECOND_MS })}
      />
    </Card>
  );
}

const SOURCE_KINDS = ['wkd', 'ldap', 'dane', 'vks', 'hkp'] as const;

function AddSourceMenu({ onAdd }: { onAdd(source: KeySource): void }) {
  const { t } = useTranslation();
  return (
    <Menu position="bottom-end">
      <Menu.Target>
        <Button variant="default" leftSection={<IconPlus size={16} aria-hidden />}>
          {t('keyServers.add')}
        </Button>
      </Menu.Target>
      <Menu.Dropdown>
        {SOURCE_KINDS.map((kind) => (
          <Menu.Item key={kind} onClick={() => onAdd(createSource(kind, t(`keyServers.kind.${kind}.name`)))}>
            <BodyText>{t(`keyServers.kind.${kind}.name`)}</BodyText>
            <Caption maw={320}>{t(`keyServers.kind.${kind}.does`)}</Caption>
          </Menu.Item>
        ))}
      </Menu.Dropdown>
    </Menu>
  );
}

/** `vouches` means that keys from this source are trusted without further validation. */
function createSource(kind: KeySource['kind'], name: string): KeySource {
  const common = { name, addresses: [], vouches: false };
  switch (kind) {
    // The partner's own domain is authoritative for its keys.
    case 'wkd':
    case 'dane':
      return { kind, ...common, vouches: true };
    case 'vks':
      return { kind, ...common, server: 'https://keys.openpgp.org', authority: null };
    case 'hkp':
      return { kind, ...common, server: 'hkps://', authority: null };
    case 'ldap':
      return {
        kind,
        ...common,
        server: 'ldap://',
        startTls: false,
        authority: null,
        base: '',
        filter: '',
        user: null,
      };
  }
}
