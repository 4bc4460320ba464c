/** The download URLs of the mail add-in, and what it still needs. */

import { Anchor, DataList } from '@mantine/core';
import { useQuery } from '@tanstack/react-query';
import { useEffect } from 'react';
import { useTranslation } from 'react-i18next';
import { invalidate, trpc } from '#ui/api/query-client.ts';
import { useCan } from '#ui/auth/use-session.ts';
import { Card } from '#ui/components/layout.tsx';
import { ErrorNotice, Notice } from '#ui/components/notice.tsx';
import { BodyText, DataListEntry } from '#ui/components/text.tsx';

const CLIENTS = ['outlook', 'thunderbird'] as const;

export function AddInCard() {
  const { t } = useTranslation();
  const isAllowed = useCan()('addIn.status');
  const { data, error } = useQuery(trpc.addIn.status.queryOptions(undefined, { enabled: isAllowed }));
  const preview = useQuery(trpc.addIn.previewSettings.queryOptions(undefined, { enabled: isAllowed }));
  const isPreviewOn = preview.data?.enabled;
  useEffect(() => {
    // Turning the preview on may raise the log format, which the add-in waits for.
    if (isPreviewOn) void invalidate(trpc.addIn.status);
  }, [isPreviewOn]);
  if (!isAllowed) return null;
  const downloads = data?.downloads;
  return (
    <Card title={t('addIn.title')}>
      <BodyText>{t('addIn.lead')}</BodyText>
      <ErrorNotice error={error} />
      {data?.problem && (
        <Notice tone={isPreviewOn ? 'warn' : 'calm'}>{t(`addIn.problem.${data.problem}`)}</Notice>
      )}
      {downloads && (
        <DataList labelWidth={160}>
          {CLIENTS.map((client) => (
            <DataListEntry key={client} label={t(`addIn.${client}`)}>
              <Anchor href={downloads[client]} target="_blank" rel="noreferrer" inherit>
                {downloads[client]}
              </Anchor>
            </DataListEntry>
          ))}
        </DataList>
      )}
    </Card>
  );
}
