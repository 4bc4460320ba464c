/** The demo mailbox. Shows messages exactly as they left the gateway, and sends sample messages. */
import { Box, Button, Group, SimpleGrid, Stack, Text } from '@mantine/core';
import { IconInbox, IconSend } from '@tabler/icons-react';
import { useQuery } from '@tanstack/react-query';
import { useState } from 'react';
import { useTranslation } from 'react-i18next';
import { api } from '../../api/client.ts';
import { useInsidePort } from '../../api/queries.ts';
import type { MailboxRow } from '../../api/types.ts';
import { useCan } from '../../auth/use-session.ts';
import { actionProps, RowButton } from '../../components/buttons.tsx';
import { RowTime } from '../../components/format.tsx';
import { EmptyState, PageHeader, Surface } from '../../components/layout.tsx';
import { RowList } from '../../components/lists.tsx';
import { ErrorNotice } from '../../components/notice.tsx';
import { QueryResult } from '../../components/query-result.tsx';
import { Caption, Hint, RowTitle, StatusBadge } from '../../components/text.tsx';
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
            <SimpleGrid cols={{ base: 1, md: 2 }} spacing="lg">
              <div>
                <Surface title={t('mailbox.list')} aside={clearButton} flush>
                  <RowList
                    name={t('mailbox.title')}
                    rows={rows}
                    columns={[
                      { label: t('list.time'), value: (row) => row.arrivedAtMs, isTime: true },
                      { label: t('list.sender'), value: (row) => row.sender },
                      { label: t('list.recipient'), value: (row) => row.recipients.join(' ') },
                      { label: t('list.what'), value: (row) => row.subject },
                    ]}
                    renderRow={(row) => (
                      <MailboxItem
                        key={row.id}
                        row={row}
                        selected={row.id === id}
                        onChoose={() => setSelected(row.id)}
                      />
                    )}
                  />
                </Surface>
              </div>
              <div>{id !== null && <MessageView id={id} />}</div>
            </SimpleGrid>
          )
        }
      </QueryResult>
    </>
  );
}

interface MailboxItemProps {
  readonly row: MailboxRow;
  readonly selected: boolean;
  onChoose(): void;
}

function MailboxItem({ row, selected, onChoose }: MailboxItemProps) {
  const { t } = useTranslation();
  return (
    <button
      type="button"
      className="sg-row-button"
      data-chosen={selected}
      aria-pressed={selected}
      onClick={onChoose}
    >
      <Stack gap={2}>
        <Group justify="space-between" wrap="nowrap" gap="sm">
          <RowTitle truncate>{row.subject === '' ? t('mailbox.noSubject') : row.subject}</RowTitle>
          <RowTime atMs={row.arrivedAtMs} />
        </Group>
        <Caption truncate>
          {row.sender} → {row.recipients.join(', ')}
        </Caption>
        <StatusBadge tone={PROTECTION_TONES[row.protection]}>{t(`leftAs.${row.protection}`)}</StatusBadge>
      </Stack>
    </button>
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
