/**
 * Key recovery for a user who has left or lost their keys: selects the keys that decrypt their old mail and exports
 * them as one file.
 */

import { Button, Checkbox, Group, Stack, Text, TextInput } from '@mantine/core';
import { IconKey, IconKeyOff } from '@tabler/icons-react';
import { useQuery } from '@tanstack/react-query';
import { getRouteApi } from '@tanstack/react-router';
import type { TFunction } from 'i18next';
import { useState } from 'react';
import { useTranslation } from 'react-i18next';
import { api } from '#ui/api/client.ts';
import { trpc } from '#ui/api/query-client.ts';
import type { RecoverableKey } from '#ui/api/types.ts';
import { useCan } from '#ui/auth/use-session.ts';
import { badgeColumn, dateColumn } from '#ui/components/columns.tsx';
import { formatDate } from '#ui/components/format.tsx';
import { InlineForm } from '#ui/components/forms.tsx';
import { EmptyList, PageHeader } from '#ui/components/layout.tsx';
import { certificateLink, TextLink } from '#ui/components/links.tsx';
import type { Column } from '#ui/components/list-view.ts';
import { DataTable } from '#ui/components/lists.tsx';
import { QueryResult } from '#ui/components/query-result.tsx';
import type { Tone } from '#ui/components/text.tsx';
import { useForm } from '#ui/components/use-form.ts';
import { shortName } from '../certificate-text.ts';
import { PrivateKeyExportDialog } from '../private-key-export-dialog.tsx';

const route = getRouteApi('/certificates/recovery');

const TONES: Record<RecoverableKey['state'], Tone> = { active: 'good', retired: 'none', revoked: 'bad' };

export function RecoveryPage() {
  const { t } = useTranslation();
  const { address } = route.useSearch();
  const navigate = route.useNavigate();
  const form = useForm({ address: address ?? '' });
  const submit = form.onSubmit(() => {
    void navigate({ search: { address: form.values.address.trim() || undefined } });
  });
  return (
    <>
      <PageHeader
        title={t('recovery.title')}
        lead={<TextLink to="/certificates">← {t('certificate.back')}</TextLink>}
      />
      <Text>{t('recovery.lead')}</Text>
      <InlineForm onSubmit={submit} gap="md">
        <TextInput
          flex={1}
          miw={220}
          maw={420}
          type="email"
          label={t('recovery.whose')}
          placeholder="anna@example.org"
          {...form.field('address')}
          required
        />
        <Button type="submit">{t('recovery.find')}</Button>
      </InlineForm>
      {address !== undefined && <RecoverableKeys key={address} address={address} />}
    </>
  );
}

function RecoverableKeys({ address }: { address: string }) {
  const { t } = useTranslation();
  const can = useCan();
  const query = useQuery(trpc.certificates.recoverable.queryOptions({ address }));
  const [overrides, setOverrides] = useState<ReadonlyMap<string, boolean>>(new Map());
  const [saving, setSaving] = useState(false);
  // A domain key decrypts everyone's mail, so it is included only if explicitly selected.
  const isSelected = (key: RecoverableKey): boolean => overrides.get(key.keyId) ?? key.reach !== 'domain';
  const selectionColumn: Column<RecoverableKey> = {
    label: t('recovery.include'),
    value: (row) => t(isSelected(row) ? 'recovery.included' : 'recovery.excluded'),
    render: (row) => (
      <Checkbox
        checked={isSelected(row)}
        onChange={({ currentTarget }) =>
          setOverrides(new Map(overrides).set(row.keyId, currentTarget.checked))
        }
        aria-label={t('recovery.choose', { name: row.name, from: formatDate(row.fromMs) })}
      />
    ),
  };
  return (
    <QueryResult query={query}>
      {(keys) => {
        const selected = keys.filter(isSelected);
        return (
          <Stack gap="md">
            <DataTable<RecoverableKey>
              title={t('recovery.found', { count: keys.length })}
              name={t('recovery.title')}
              rows={keys}
              columns={[selectionColumn, ...keyColumns(t)]}
              rowKey={(row) => row.keyId}
              empty={<EmptyList icon={IconKeyOff} topic="recovery.none" />}
            />
            {keys.length > 0 && can('certificates.recover') && (
              <Group>
                <Button
                  leftSection={<IconKey size={16} aria-hidden />}
                  disabled={selected.length === 0}
                  onClick={() => setSaving(true)}
                >
                  {t('recovery.save', { count: selected.length })}
                </Button>
              </Group>
            )}
            <PrivateKeyExportDialog
              opened={saving}
              title={t('recovery.saveTitle')}
              explanation={t('recovery.saveText', { address })}
              keyIds={selected.map(({ id }) => id).join(', ')}
              onClose={() => setSaving(false)}
              onSave={(password, reason) =>
                api.certificates.recover.mutate({
                  address,
                  keyIds: selected.map(({ keyId }) => keyId),
                  password,
                  reason,
                })
              }
            />
          </Stack>
        );
      }}
    </QueryResult>
  );
}

const keyColumns = (t: TFunction): Column<RecoverableKey>[] => [
  {
    label: t('list.name'),
    value: (row) => row.name,
    render: (row) => <TextLink {...certificateLink(row.id)}>{shortName(row.name)}</TextLink>,
  },
  {
    label: t('certificate.technology'),
    value: (row) => t(`technology.${row.id.split('/')[0]}`),
    fit: 'nowrap',
  },
  dateColumn(t('certificate.from'), (row) => row.fromMs),
  dateColumn(t('certificate.until'), (row) => row.untilMs),
  badgeColumn(
    t('list.state'),
    (row) => t(`recovery.state.${row.state}`),
    (row) => TONES[row.state],
  ),
  { label: t('list.details'), value: (row) => formatNotes(row, t), width: '30%' },
];

/** `reach` is the key's scope: a whole domain, or an address that it was assigned to. */
function formatNotes({ reach, alsoFor }: RecoverableKey, t: TFunction): string {
  const notes = [
    reach === 'domain' && t('recovery.ofDomain'),
    reach === 'address' && t('recovery.assigned'),
    alsoFor.length > 0 && t('recovery.alsoFor', { addresses: alsoFor.join(', ') }),
  ];
  return notes.filter(Boolean).join(' ');
}
