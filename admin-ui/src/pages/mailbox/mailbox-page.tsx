/** The demo mailbox. Shows messages exactly as they left the gateway, and sends sample messages. */

import { Box, Button, Flex, Group, Text } from '@mantine/core';
import { IconInbox, IconSend } from '@tabler/icons-react';
import { useQuery } from '@tanstack/react-query';
import { useState } from 'react';
import { useTranslation } from 'react-i18next';
import { api } from '../../api/client.ts';
import { useInsidePort } from '../../api/queries.ts';
import { useCan } from '../../auth/use-session.ts';
import { actionProps, RowButton } from '../../components/buttons.tsx';
import { badgeColumn } from '../../components/columns.tsx';
import { EmptyState, PageHeader, Surface } from '../../components/layout.tsx';
import { DataTable } from '../../components/lists.tsx';
import { ErrorNotice } from '../../components/notice.tsx';
import { QueryResult } from '../../components/query-result.tsx';
import { Hint } from '../../components/text.tsx';
import { useAction } from '../../components/use-action.ts';
import { MessageView, PROTECTION_TONES } from './message-view.tsx';

const REFRESH_MS = 1_500; // The user clicks a button and waits for the result.

export function MailboxPage() {
  const { t } = useTranslation();
  const can = useCan();
  const port = useInsidePort();
  const [selected, setSelected] = useState<string | null>(null);
  const query = useQuery({
    queryKey: ['mailbox'],
    queryFn: () => api.mailbox.list.query(),
    refetchInterval: REFRESH_MS,
  });
  const clear = useAction(() => api.mailbox.clear.mutate(), { onSuccess: () => query.refetch() });
  const messages = query.data ?? [];
  const id = messages.find((row) => row.id === selected)?.id ?? messages[0]?.id ?? null;
  const clearButton = can('mailbox.clear') && (
    <RowButton {...actionProps(clear)}>{t('mailbox.clear')}</RowButton>
  );
  return (
    <>
      <PageHeader title={t('mailbox.title')} lead={t('mailbox.lead')} />
      {can('mailbox.sendSample') && <SampleCard />}
      <ErrorNotice error={clear.error} />
      <QueryResult query={query}>
        {(rows) =>
          rows.length === 0 ? (
            <Surface>
              <EmptyState icon={<IconInbox />} title={t('mailbox.none.title')}>
                {t('mailbox.none.text', { port })}
              </EmptyState>
            </Surface>
          ) : (
            <Flex direction={{ base: 'column', md: 'row' }} gap="lg">
              <Box flex={{ md: '3 1 0' }} miw={0}>
                <DataTable<(typeof rows)[number]>
                  title={t('mailbox.list')}
                  aside={clearButton}
                  name={t('mailbox.title')}
                  rows={rows}
                  columns={[
                    {
                      label: t('mailbox.subject'),
                      value: (row) => row.subject || t('mailbox.noSubject'),
                      fit: 'truncate',
                    },
                    { label: t('list.sender'), value: (row) => row.sender, fit: 'truncate' },
                    {
                      label: t('list.recipient'),
                      value: (row) => row.recipients.join(', '),
                      fit: 'truncate',
                    },
                    badgeColumn(
                      t('mailbox.protection'),
                      (row) => t(`leftAs.${row.protection}`),
                      (row) => PROTECTION_TONES[row.protection],
                    ),
                    { label: t('list.time'), value: (row) => row.arrivedAtMs, isTime: true },
                  ]}
                  rowKey={(row) => row.id}
                  onOpen={(row) => setSelected(row.id)}
                  openKey={id ?? undefined}
                />
              </Box>
              <Box flex={{ md: '2 1 0' }} miw={0}>
                {id !== null && <MessageView id={id} />}
              </Box>
            </Flex>
          )
        }
      </QueryResult>
    </>
  );
}

/** Sends a sample message protected with S/MIME or OpenPGP. */
function SampleCard() {
  const { t } = useTranslation();
  const send = useAction((technology: 'smime' | 'openpgp') => api.mailbox.sendSample.mutate({ technology }), {
    success: t('mailbox.sent'),
    invalidates: [['mailbox']],
  });
  return (
    <Surface>
      <Group justify="space-between" gap="md">
        <Box maw={460}>
          <Text fw={600}>{t('mailbox.sampleTitle')}</Text>
          <Hint>{t('mailbox.sampleText')}</Hint>
        </Box>
        <Group gap="sm">
          {(['smime', 'openpgp'] as const).map((technology) => (
            <Button
              key={technology}
              size="md"
              variant={technology === 'smime' ? 'filled' : 'default'}
              leftSection={<IconSend size={18} aria-hidden />}
              loading={send.isPending && send.variables === technology}
              onClick={() => send.mutate(technology)}
            >
              {t('mailbox.send', { technology: t(`technology.${technology}`) })}
            </Button>
          ))}
        </Group>
      </Group>
      <ErrorNotice error={send.error} />
    </Surface>
  );
}
