/**
 * Key recovery for a user who has left or lost their keys: selects the keys that decrypt their old mail and exports
 * them as one file.
 */
import { Button, Checkbox, Group, Stack, Text, TextInput } from '@mantine/core';
import { IconKey, IconKeyOff } from '@tabler/icons-react';
import { useQuery } from '@tanstack/react-query';
import { getRouteApi } from '@tanstack/react-router';
import { useState } from 'react';
import { useTranslation } from 'react-i18next';
import { api } from '../../../api/client.ts';
import type { RecoverableKey } from '../../../api/types.ts';
import { useCan } from '../../../auth/use-session.ts';
import { formatDate } from '../../../components/format.tsx';
import { InlineForm } from '../../../components/forms.tsx';
import { EmptyList, PageHeader, Surface } from '../../../components/layout.tsx';
import { certificateLink, TextLink } from '../../../components/links.tsx';
import { QueryResult } from '../../../components/query-result.tsx';
import { Caption, StatusBadge, type Tone } from '../../../components/text.tsx';
import { useForm } from '../../../components/use-form.ts';
import { formatValidity, shortName } from '../certificate-text.ts';
import { PrivateFileDialog } from '../private-file-dialog.tsx';

const route = getRouteApi('/certificates/recovery');

const TONES: Record<RecoverableKey['state'], Tone> = { active: 'good', retired: 'none', revoked: 'bad' };

export function RecoveryPage() {
  const { t } = useTranslation();
  const { address } = route.useSearch();
  const navigate = route.useNavigate();
  const form = useForm({ typed: address ?? '' });
  const find = form.onSubmit(() => {
    void navigate({ search: { address: form.values.typed.trim() || undefined } });
  });
  return (
    <>
      <PageHeader
        title={t('recovery.title')}
        lead={<TextLink to="/certificates">← {t('certificate.back')}</TextLink>}
      />
      <Text>{t('recovery.lead')}</Text>
      <InlineForm onSubmit={find} gap="md">
        <TextInput
          flex={1}
          miw={220}
          maw={420}
          type="email"
          label={t('recovery.whose')}
          placeholder="anna@example.org"
          {...form.field('typed')}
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
  const query = useQuery({
    queryKey: ['certificates', 'recoverable', address],
    queryFn: () => api.certificates.recoverable.query({ address }),
  });
  const [overrides, setOverrides] = useState<ReadonlyMap<string, boolean>>(new Map());
  const [saving, setSaving] = useState(false);
  // A domain key decrypts everyone's mail, so it is included only if explicitly selected.
  const isSelected = (key: RecoverableKey): boolean => overrides.get(key.keyId) ?? key.reach !== 'domain';
  return (
    <QueryResult query={query}>
      {(keys) => {
        const chosen = keys.filter(isSelected);
        return (
          <Stack gap="md">
            <Surface title={t('recovery.found', { count: keys.length })} flush>
              {keys.map((key) => (
                <KeyItem
                  key={key.keyId}
                  row={key}
                  chosen={isSelected(key)}
                  onChoose={(on) => setOverrides(new Map(overrides).set(key.keyId, on))}
                />
              ))}
              {keys.length === 0 && <EmptyList icon={IconKeyOff} topic="recovery.none" />}
            </Surface>
            {keys.length > 0 && can('certificates.recover') && (
              <Group>
                <Button
                  leftSection={<IconKey size={16} aria-hidden />}
                  disabled={chosen.length === 0}
                  onClick={() => setSaving(true)}
                >
                  {t('recovery.save', { count: chosen.length })}
                </Button>
              </Group>
            )}
            <PrivateFileDialog
              opened={saving}
              title={t('recovery.saveTitle')}
              explanation={t('recovery.saveText', { address })}
              about={chosen.map(({ id }) => id).join(', ')}
              onClose={() => setSaving(false)}
              onSave={(password, reason) =>
                api.certificates.recover.mutate({
                  address,
                  keyIds: chosen.map(({ keyId }) => keyId),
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

interface KeyItemProps {
  readonly row: RecoverableKey;
  readonly chosen: boolean;
  onChoose(on: boolean): void;
}

function KeyItem({ row, chosen, onChoose }: KeyItemProps) {
  const { t } = useTranslation();
  const [technology] = row.id.split('/');
  const from = formatDate(row.fromMs);
  const notes = [
    row.reach === 'domain' ? t('recovery.ofDomain') : row.reach === 'address' ? t('recovery.assigned') : '',
    row.alsoFor.length > 0 ? t('recovery.alsoFor', { addresses: row.alsoFor.join(', ') }) : '',
  ];
  return (
    <Group className="sg-row" wrap="nowrap" align="flex-start" gap="sm">
      <Checkbox
        mt={2}
        checked={chosen}
        onChange={(event) => onChoose(event.currentTarget.checked)}
        aria-label={t('recovery.choose', { name: row.name, from })}
      />
      <div style={{ minWidth: 0, flex: 1 }}>
        <Group justify="space-between" gap={4}>
          <TextLink size="sm" fw={600} className="sg-long" {...certificateLink(row.id)}>
            {shortName(row.name)}
          </TextLink>
          <StatusBadge tone={TONES[row.state]}>{t(`recovery.state.${row.state}`)}</StatusBadge>
        </Group>
        <Caption>
          {t(`technology.${technology}`)} · {formatValidity(row.fromMs, row.untilMs, t)}
        </Caption>
        {notes
          .filter((note) => note !== '')
          .map((note) => (
            <Text key={note} size="xs" className="sg-long">
              {note}
            </Text>
          ))}
      </div>
    </Group>
  );
}
