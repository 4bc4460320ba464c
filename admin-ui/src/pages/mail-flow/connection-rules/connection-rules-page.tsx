/** The connection rules, and a test of what they do with a connection. */

import { Group, SimpleGrid, Stack, TextInput } from '@mantine/core';
import { useQuery } from '@tanstack/react-query';
import { useTranslation } from 'react-i18next';
import { api } from '#ui/api/client.ts';
import { trpc } from '#ui/api/query-client.ts';
import type { RulesTestResult } from '#ui/api/types.ts';
import { useCan } from '#ui/auth/use-session.ts';
import { SecondaryButton } from '#ui/components/buttons.tsx';
import { StackForm } from '#ui/components/forms.tsx';
import { PageHeader, Surface } from '#ui/components/layout.tsx';
import { ButtonLink } from '#ui/components/links.tsx';
import { ErrorNotice } from '#ui/components/notice.tsx';
import { QueryResult } from '#ui/components/query-result.tsx';
import { SelectField } from '#ui/components/select-field.tsx';
import { LongText, RowTitle } from '#ui/components/text.tsx';
import { useAction } from '#ui/components/use-action.ts';
import { useForm } from '#ui/components/use-form.ts';
import { RulesCard } from './rules-card.tsx';

export function ConnectionRulesPage() {
  const { t } = useTranslation();
  const can = useCan();
  const query = useQuery(trpc.door.state.queryOptions()); // `door` is the API's name for the connection rules (legacy name).
  return (
    <>
      <PageHeader
        title={t('connectionRules.title')}
        lead={t('connectionRules.lead')}
        actions={
          can('mails.list') && (
            <ButtonLink variant="default" to="/mails" search={{ view: 'rejected' }}>
              {t('connectionRules.showRejected')}
            </ButtonLink>
          )
        }
      />
      <QueryResult query={query}>
        {(state) => (
          <>
            <RulesCard state={state} />
            <TestCard listeners={state.listeners.map(({ name }) => name)} />
          </>
        )}
      </QueryResult>
    </>
  );
}

const testRules = api.door.explain.mutate; // legacy name

/** Tests the current connection rules: the replies that a client would receive. */
function TestCard({ listeners }: { listeners: readonly string[] }) {
  const { t } = useTranslation();
  const form = useForm({ peer: '', listener: '', sender: '', recipient: '' });
  const { peer, listener, sender, recipient } = form.values;
  const test = useAction(() =>
    testRules({
      peer: peer.trim(),
      ...(listener && { listener }),
      ...(sender.trim() && { sender: sender.trim() === '<>' ? '' : sender.trim() }),
      ...(recipient.trim() && { recipient: recipient.trim() }),
    }),
  );
  return (
    <Surface title={t('connectionRules.try')}>
      <StackForm onSubmit={form.onSubmit(() => test.mutate())}>
        <SimpleGrid cols={{ base: 1, sm: 2 }}>
          <TextInput
            label={t('connectionRules.field.peer')}
            placeholder="192.0.2.1"
            {...form.field('peer')}
            required
          />
          <SelectField
            label={t('connectionRules.field.listener')}
            {...form.field('listener')}
            data={[{ value: '', label: t('connectionRules.each') }, ...listeners]}
          />
          <TextInput label={t('connectionRules.field.sender')} {...form.field('sender')} />
          <TextInput label={t('connectionRules.field.recipient')} {...form.field('recipient')} />
        </SimpleGrid>
        <Group>
          <SecondaryButton type="submit" loading={test.isPending} disabled={peer.trim() === ''}>
            {t('connectionRules.tryNow')}
          </SecondaryButton>
        </Group>
        <ErrorNotice error={test.error} />
        <div role="status">
          {test.data?.map((result) => (
            <TestResult key={result.listener} result={result} />
          ))}
        </div>
      </StackForm>
    </Surface>
  );
}

function TestResult({ result: { listener, rule, steps, dns } }: { result: RulesTestResult }) {
  const { t } = useTranslation();
  return (
    <Stack gap={2} mb="sm">
      <RowTitle long>
        {listener}: {rule ? t('connectionRules.decides', { rule: rule.name }) : t('connectionRules.noRule')}
      </RowTitle>
      {steps.map(({ step, refusal }) => (
        <LongText key={step}>
          {t(`connectionRules.step.${step}`)}: {refusal ?? t('connectionRules.taken')}
        </LongText>
      ))}
      {dns.map(({ check, then: action }) => (
        <LongText key={check}>
          {t(`connectionRules.check.${check}`)}: {t(`connectionRules.then.${action}`)}
        </LongText>
      ))}
    </Stack>
  );
}
