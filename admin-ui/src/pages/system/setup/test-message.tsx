/** Sends a test message through the organisation's mail server and shows its trace. The API calls demo mode `tryOut`. */

import { Button, Group, Stack, TextInput } from '@mantine/core';
import { useMutation, useQuery } from '@tanstack/react-query';
import { getRouteApi } from '@tanstack/react-router';
import { useTranslation } from 'react-i18next';
import { api } from '#ui/api/client.ts';
import type { MessageTrace } from '#ui/api/types.ts';
import { ErrorNotice, Notice } from '#ui/components/notice.tsx';
import { ContentProtectionCard } from '#ui/pages/approvals/content-protection.tsx';
import { RecipientCard } from '#ui/pages/messages/recipient-card.tsx';
import { StageProgress } from '#ui/pages/messages/timeline-card.tsx';
import { Findings } from './findings.tsx';
import type { SetupState } from './use-setup.ts';
import '#ui/pages/messages/messages.css';
import { trpc } from '#ui/api/query-client.ts';
import { StackForm } from '#ui/components/forms.tsx';
import { ButtonLink, TextLink } from '#ui/components/links.tsx';
import { useForm } from '#ui/components/use-form.ts';

const POLL_MS = 2_000;
const route = getRouteApi('/system/setup');
const TONES = { protected: 'good', kept: 'calm', going: 'calm', clear: 'warn', stopped: 'bad' } as const;

/** Reports success only for a message that the gateway encrypted and a real server accepted. */
function verdictOf(mail: MessageTrace, tryOut: boolean): keyof typeof TONES {
  if (mail.state === 'in-line' || mail.state === 'sending') return 'going';
  if (mail.state !== 'sent') return 'stopped';
  const copies = mail.decision?.recipients.flatMap((one) => one.copies) ?? [];
  const isEncrypted =
    copies.length > 0 && copies.every((c) => /^pdf|^webmail$|^verified TLS|encrypted$/.test(c.protection));
  if (!isEncrypted) return 'clear';
  return tryOut ? 'kept' : 'protected';
}

interface TestTraceProps {
  readonly from: string;
  readonly to: string;
  readonly sinceMs: number;
  readonly tryOut: boolean;
}

function TestTrace({ from, to, sinceMs, tryOut }: TestTraceProps) {
  const { t } = useTranslation();
  const { data: mail, error } = useQuery({
    queryKey: [...trpc.mails.get.pathKey(), from, to, sinceMs],
    async queryFn() {
      const [row] = (await api.mails.list.query({ from, to, sinceMs, limit: 1 })).rows;
      return row ? (await api.mails.get.query({ spoolId: row.spoolId })).mail : null;
    },
    refetchInterval: POLL_MS,
  });
  if (error) return <ErrorNotice error={error} />;
  if (!mail) return <Notice tone="calm">{t('setup.test.waiting', { from, to })}</Notice>;
  const verdict = verdictOf(mail, tryOut);
  const { spoolId } = mail;
  return (
    <>
      <Notice tone={TONES[verdict]}>{t(`setup.test.${verdict}`)}</Notice>
      <StageProgress mail={mail} />
      {mail.decision?.recipients.map((one, index) => (
        <RecipientCard key={one.recipient} spoolId={spoolId} trace={one} answer={mail.answers[index]} />
      ))}
      <TextLink to="/mails/$spoolId" params={{ spoolId }}>
        {t('setup.test.whole')}
      </TextLink>
    </>
  );
}

export function TestMessage({ state }: { state: SetupState }) {
  const { t } = useTranslation();
  const { from, to, since } = route.useSearch();
  const navigate = route.useNavigate();
  const form = useForm({ sender: from ?? '', recipient: to ?? '' });
  const typed = { sender: form.values.sender.trim(), recipient: form.values.recipient.trim() };
  const send = useMutation({
    mutationFn: () => api.setup.sendTestMail.mutate(typed),
    onSuccess: ({ sinceMs }) =>
      navigate({ search: { step: 'connect', from: typed.sender, to: typed.recipient, since: sinceMs } }),
  });
  return (
    <Stack>
      <StackForm onSubmit={form.onSubmit(() => send.mutate())}>
        {(['sender', 'recipient'] as const).map((name) => (
          <TextInput
            key={name}
            type="email"
            label={t(`setup.field.${name}`)}
            description={t(`setup.help.${name}`)}
            {...form.field(name)}
            required
            maw={560}
          />
        ))}
        <Group gap="sm">
          <Button type="submit" loading={send.isPending}>
            {t('setup.test.send')}
          </Button>
          <ButtonLink variant="subtle" to="/">
            {t('setup.test.end')}
          </ButtonLink>
        </Group>
      </StackForm>
      <ErrorNotice error={send.error} />
      <Findings findings={send.data && [send.data.finding]} />
      {from && to && since && <TestTrace from={from} to={to} sinceMs={since} tryOut={state.tryOut} />}
      {/* Only now, because applying the answers would need approval. */}
      <ContentProtectionCard isOffer />
    </Stack>
  );
}
