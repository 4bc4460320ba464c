/** The key servers that are searched for partners' keys, and a manual search. */

import { Group, Stack, Text, TextInput } from '@mantine/core';
import { useQuery } from '@tanstack/react-query';
import { useState } from 'react';
import { useTranslation } from 'react-i18next';
import { api } from '#ui/api/client.ts';
import { TextError } from '#ui/api/error-text.ts';
import { trpc } from '#ui/api/query-client.ts';
import type { FoundKey, SourceFindings } from '#ui/api/types.ts';
import { useCan } from '#ui/auth/use-session.ts';
import { RowButton, SecondaryButton } from '#ui/components/buttons.tsx';
import { ReasonDialog } from '#ui/components/form-dialog.tsx';
import { InlineForm } from '#ui/components/forms.tsx';
import { Card, PageHeader } from '#ui/components/layout.tsx';
import { ErrorNotice } from '#ui/components/notice.tsx';
import { QueryResult } from '#ui/components/query-result.tsx';
import { BodyText, Caption, LongText, RowTitle } from '#ui/components/text.tsx';
import { toast } from '#ui/components/toast.tsx';
import { useAction } from '#ui/components/use-action.ts';
import { useForm } from '#ui/components/use-form.ts';
import { noteText } from '../note-text.ts';
import { EntryDetails } from '../report-list.tsx';
import { SourcesForm } from './sources-form.tsx';

export function KeyServersPage() {
  const { t } = useTranslation();
  const can = useCan();
  const query = useQuery(trpc.keySearch.state.queryOptions());
  return (
    <>
      <PageHeader title={t('keyServers.title')} lead={t('keyServers.lead')} />
      <QueryResult query={query}>
        {(state) => (
          <Stack gap="md">
            <SourcesForm key={JSON.stringify(state)} state={state} />
            {can('keySearch.find') && state.search.sources.length > 0 && <FindCard />}
          </Stack>
        )}
      </QueryResult>
    </>
  );
}

/** A manual search that shows each server's keys for an address and offers to import them. */
function FindCard() {
  const { t } = useTranslation();
  const form = useForm({ address: '' });
  const { address } = form.values;
  const [importTarget, setImportTarget] = useState<{ source: string; key: FoundKey } | null>(null);
  const find = useAction(() => api.keySearch.find.mutate({ address: address.trim() }));
  const submit = form.onSubmit(() => {
    if (address.trim() !== '') find.mutate();
  });
  const importKey = async (reason: string): Promise<void> => {
    if (!importTarget) return;
    const { source, key } = importTarget;
    const fullReason = t('keyServers.foundAt', { source, reason });
    const report = await api.certificates.import.mutate({
      fileName: source,
      base64: key.base64,
      reason: fullReason,
    });
    const [first] = report.entries;
    if (report.entries.every(({ outcome }) => outcome === 'refused'))
      throw new TextError('refusal.not-allowed', { cause: first && noteText(first, t) });
    toast(t('keyServers.imported'));
    find.mutate();
  };
  return (
    <Card title={t('keyServers.find')} gap="md">
      <InlineForm onSubmit={submit}>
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
      </InlineForm>
      <ErrorNotice error={find.error} />
      <Stack gap="md" aria-live="polite">
        {find.data?.length === 0 && <BodyText>{t('keyServers.nobodyAsked')}</BodyText>}
        {find.data?.map((findings) => (
          <Findings
            key={findings.source}
            findings={findings}
            onImport={(key) => setImportTarget({ source: findings.source, key })}
          />
        ))}
      </Stack>
      <ReasonDialog
        opened={importTarget !== null}
        title={t('keyServers.import')}
        explanation={t('keyServers.importText')}
        onClose={() => setImportTarget(null)}
        onConfirm={importKey}
      >
        {importTarget?.key.entry.about && <EntryDetails details={importTarget.key.entry.about} />}
      </ReasonDialog>
    </Card>
  );
}

function Findings({ findings, onImport }: { findings: SourceFindings; onImport(key: FoundKey): void }) {
  const { t } = useTranslation();
  const can = useCan();
  const { source, problem, keys } = findings;
  return (
    <div>
      <RowTitle>{source}</RowTitle>
      {problem !== '' && <BodyText>{t('keyServers.problem', { problem })}</BodyText>}
      {problem === '' && keys.length === 0 && <BodyText>{t('keyServers.knowsNone')}</BodyText>}
      <Stack gap="sm" mt={4}>
        {keys.map((key) => (
          <Group key={key.entry.id ?? key.base64} justify="space-between" align="flex-start" wrap="nowrap">
            <div style={{ minWidth: 0 }}>
              <LongText>
                {t(`imported.${key.entry.what}`)}: {key.entry.name}
              </LongText>
              {key.entry.about && <EntryDetails details={key.entry.about} />}
              {key.entry.note !== '' && <Caption>{noteText(key.entry, t)}</Caption>}
            </div>
            {key.entry.outcome === 'new' && can('certificates.import') ? (
              <RowButton onClick={() => onImport(key)}>{t('keyServers.import')}</RowButton>
            ) : (
              <Text size="xs">{t(`importOutcome.${key.entry.outcome}`)}</Text>
            )}
          </Group>
        ))}
      </Stack>
    </div>
  );
}
