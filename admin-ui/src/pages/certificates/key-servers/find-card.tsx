/** A search by hand: what each server has for an address, and what of it is imported. */
import { Group, Stack, Text, TextInput } from '@mantine/core';
import { useState } from 'react';
import { useTranslation } from 'react-i18next';
import { api } from '../../../api/client.ts';
import type { FoundKey, SourceFindings } from '../../../api/types.ts';
import { useCan } from '../../../auth/use-session.ts';
import { RowButton, SecondaryButton } from '../../../components/buttons.tsx';
import { ReasonDialog } from '../../../components/form-dialog.tsx';
import { ErrorNotice } from '../../../components/notice.tsx';
import { Surface } from '../../../components/surface.tsx';
import { Caption, LongText, RowTitle } from '../../../components/text.tsx';
import { toast } from '../../../components/toast.tsx';
import { useAction } from '../../../components/use-action.ts';
import { useForm } from '../../../components/use-form.ts';
import { About } from '../report-list.tsx';

export function FindCard() {
  const { t } = useTranslation();
  const form = useForm({ address: '' });
  const { address } = form.values;
  const [taking, setTaking] = useState<{ source: string; key: FoundKey } | null>(null);
  const find = useAction(() => api.keySearch.find.mutate({ address: address.trim() }));
  const submit = form.onSubmit(() => {
    if (address.trim() !== '') find.mutate();
  });
  const take = async (reason: string): Promise<void> => {
    if (!taking) return;
    const { source, key } = taking;
    const why = t('keyServers.foundAt', { source, reason });
    const report = await api.certificates.import.mutate({
      fileName: source,
      base64: key.base64,
      reason: why,
    });
    const [first] = report.entries;
    if (report.entries.every(({ outcome }) => outcome === 'refused')) throw new Error(first?.note ?? '');
    toast(t('keyServers.imported'));
    find.mutate();
  };
  return (
    <Surface title={t('keyServers.find')}>
      <Stack gap="md">
        <form onSubmit={submit}>
          <Group align="flex-end" gap="sm">
            <TextInput
              flex="1 1 220px"
              type="email"
              label={t('keyServers.findAddress')}
              placeholder="partner@example.com"
              {...form.field('address')}
            />
            <SecondaryButton type="submit" loading={find.isPending}>
              {t('keyServers.findNow')}
            </SecondaryButton>
          </Group>
        </form>
        <ErrorNotice error={find.error} />
        <Stack gap="md" aria-live="polite">
          {find.data?.length === 0 && <Text size="sm">{t('keyServers.nobodyAsked')}</Text>}
          {find.data?.map((findings) => (
            <Findings
              key={findings.source}
              findings={findings}
              onTake={(key) => setTaking({ source: findings.source, key })}
            />
          ))}
        </Stack>
      </Stack>
      <ReasonDialog
        opened={taking !== null}
        title={t('keyServers.import')}
        explanation={t('keyServers.importText')}
        onClose={() => setTaking(null)}
        onConfirm={take}
      >
        {taking?.key.entry.about && <About about={taking.key.entry.about} />}
      </ReasonDialog>
    </Surface>
  );
}

function Findings({ findings, onTake }: { findings: SourceFindings; onTake(key: FoundKey): void }) {
  const { t } = useTranslation();
  const can = useCan();
  const { source, problem, keys } = findings;
  return (
    <div>
      <RowTitle>{source}</RowTitle>
      {problem !== '' && <Text size="sm">{t('keyServers.problem', { problem })}</Text>}
      {problem === '' && keys.length === 0 && <Text size="sm">{t('keyServers.knowsNone')}</Text>}
      <Stack gap="sm" mt={4}>
        {keys.map((key) => (
          <Group key={key.entry.id ?? key.base64} justify="space-between" align="flex-start" wrap="nowrap">
            <div style={{ minWidth: 0 }}>
              <LongText>
                {t(`imported.${key.entry.what}`)}: {key.entry.name}
              </LongText>
              {key.entry.about && <About about={key.entry.about} />}
              {key.entry.note !== '' && <Caption>{key.entry.note}</Caption>}
            </div>
            {key.entry.outcome === 'new' && can('certificates.import') ? (
              <RowButton onClick={() => onTake(key)}>{t('keyServers.import')}</RowButton>
            ) : (
              <Text size="xs">{t(`importOutcome.${key.entry.outcome}`)}</Text>
            )}
          </Group>
        ))}
      </Stack>
    </div>
  );
}
