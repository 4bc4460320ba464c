/** The setup steps that test mail flow, with a real message and with a bounce. */

import { Code, Group, Text, TextInput } from '@mantine/core';
import { useQuery } from '@tanstack/react-query';
import { useEffect, useState } from 'react';
import { useTranslation } from 'react-i18next';
import { api } from '#ui/api/client.ts';
import { CLOUD_QUERIES } from '#ui/api/queries.ts';
import { trpc } from '#ui/api/query-client.ts';
import type { TestFinding } from '#ui/api/types.ts';
import { useCan } from '#ui/auth/use-session.ts';
import { SecondaryButton } from '#ui/components/buttons.tsx';
import { InlineForm } from '#ui/components/forms.tsx';
import { TextLink } from '#ui/components/links.tsx';
import { ErrorNotice, Notice } from '#ui/components/notice.tsx';
import { LongText } from '#ui/components/text.tsx';
import { MINUTE_MS } from '#ui/components/time-units.ts';
import { useAction } from '#ui/components/use-action.ts';
import { useForm } from '#ui/components/use-form.ts';
import { CloudStep, type StepProps } from './cloud-step.tsx';

type TestDirection = 'out' | 'in';

const POLL_MS = 3_000;
const LOOKBACK_MS = 10 * MINUTE_MS; // The operator may send the message before opening this step.

const TONES = {
  nothing: 'calm',
  'on-its-way': 'calm',
  waits: 'warn',
  held: 'warn',
  'not-proven': 'bad',
  returned: 'bad',
  'sent-back': 'warn',
  again: 'bad',
  passed: 'good',
} as const;

const PENDING_STATES: ReadonlySet<string> = new Set(['nothing', 'on-its-way', 'waits']);

export const OutboundTestStep = (props: StepProps) => <MailTestStep {...props} test="out" />;
export const InboundTestStep = (props: StepProps) => <MailTestStep {...props} test="in" />;

/** Tests mail flow with a real message: the operator sends it and sees the result here. */
function MailTestStep({ number, server, guide, test }: StepProps & { test: TestDirection }) {
  const { t } = useTranslation();
  const form = useForm({ address: '' });
  const [search, setSearch] = useState<{ address: string; sinceMs: number } | null>(null);
  const submit = form.onSubmit(() => {
    setSearch({ address: form.values.address.trim(), sinceMs: Date.now() - LOOKBACK_MS });
  });
  return (
    <CloudStep
      number={number}
      title={t(`cloud.test.${test}.title`)}
      text={t(`cloud.test.${test}.text`)}
      done={test === 'out' ? server.passed.arrival !== undefined : null}
    >
      <Text size="sm" component="div">
        {t('cloud.test.word')} <Code>{guide.testWord}</Code>
      </Text>
      <InlineForm onSubmit={submit} w="100%">
        <TextInput
          label={t(`cloud.test.${test}.address`)}
          type="email"
          required
          flex="1 1 220px"
          maw={420}
          {...form.field('address')}
        />
        <SecondaryButton type="submit">{t('cloud.test.look')}</SecondaryButton>
      </InlineForm>
      {search && (
        <TestResult name={server.name} test={test} {...search} isRecorded={'arrival' in server.passed} />
      )}
    </CloudStep>
  );
}

interface TestResultProps {
  readonly name: string;
  readonly test: TestDirection;
  readonly address: string;
  readonly sinceMs: number;
  /** The gateway has already recorded that mail from the provider arrives. */
  readonly isRecorded: boolean;
}

function TestResult({ name, test, address, sinceMs, isRecorded }: TestResultProps) {
  const can = useCan();
  const query = useQuery(
    trpc.cloudGuide.find.queryOptions(
      { name, test, address, sinceMs },
      {
        refetchInterval: ({ state }) =>
          PENDING_STATES.has(state.data?.state ?? 'nothing') ? POLL_MS : false,
      },
    ),
  );
  const { mutate: recordArrival, error } = useAction(() => api.cloud.checkArrival.mutate({ name }), {
    invalidates: CLOUD_QUERIES,
  });
  const state = query.data?.state ?? 'nothing';
  const isAuthenticated = test === 'out' && state !== 'nothing' && state !== 'not-proven';
  const shouldRecord = isAuthenticated && !isRecorded && can('cloud.checkArrival');
  useEffect(() => {
    if (shouldRecord) recordArrival();
  }, [shouldRecord, recordArrival]);
  return (
    <>
      <ErrorNotice error={query.error ?? error} />
      {query.data && <FindingNotice finding={query.data} test={test} />}
    </>
  );
}

function FindingNotice({ finding, test }: { finding: TestFinding; test: TestDirection }) {
  const { t } = useTranslation();
  const { state, spoolId, host, answer: reply, hint } = finding;
  const dependsOnDirection = state === 'nothing' || state === 'passed';
  return (
    <Notice tone={TONES[state]} title={t(`cloud.found.${state}.title`)}>
      {t(dependsOnDirection ? `cloud.found.${state}.${test}` : `cloud.found.${state}.text`)}
      {hint && ` ${t(`cloud.hint.${hint}`)}`}
      {reply !== '' && (
        <LongText mt={6}>
          {host}: {reply}
        </LongText>
      )}
      {spoolId && (
        <TextLink size="sm" to="/mails/$spoolId" params={{ spoolId }}>
          {t('cloud.found.mail')}
        </TextLink>
      )}
    </Notice>
  );
}

type BounceTest = 'bounce-in' | 'bounce-out';

/**
 * Bounces have a null sender, so the provider accepts them only by the gateway's identity. This is tested before any
 * other mail is routed.
 */
export function BounceStep({ number, server: { name, settings, passed, certificate } }: StepProps) {
  const { t } = useTranslation();
  const relaysThroughTenant = settings.wayOut === 'tenant';
  const tests: readonly BounceTest[] = relaysThroughTenant ? ['bounce-in', 'bounce-out'] : ['bounce-in'];
  const isReady = settings.kind === 'google-workspace' || certificate !== null;
  return (
    <CloudStep
      number={number}
      title={t('cloud.bounce.title')}
      text={t('cloud.bounce.text')}
      done={tests.every((test) => passed[test] !== undefined)}
    >
      {tests.map((test) => (
        <BounceTestForm key={test} name={name} test={test} isReady={isReady} />
      ))}
    </CloudStep>
  );
}

function BounceTestForm({ name, test, isReady }: { name: string; test: BounceTest; isReady: boolean }) {
  const { t } = useTranslation();
  const can = useCan();
  const form = useForm({ address: '' });
  const send = useAction(
    () => api.cloud.sendBounce.mutate({ name, test, address: form.values.address.trim() }),
    { invalidates: CLOUD_QUERIES },
  );
  if (!can('cloud.sendBounce')) return null;
  const outcome = send.data?.taken ? 'taken' : 'refused';
  return (
    <form onSubmit={form.onSubmit(() => send.mutate())} style={{ width: '100%' }}>
      <Group align="flex-end" gap="sm">
        <TextInput
          label={t(`cloud.bounce.${test}`)}
          type="email"
          required
          flex="1 1 220px"
          maw={420}
          {...form.field('address')}
        />
        <SecondaryButton type="submit" loading={send.isPending} disabled={!isReady}>
          {t('cloud.bounce.send')}
        </SecondaryButton>
      </Group>
      <ErrorNotice error={send.error} />
      {send.data && (
        <Notice tone={send.data.taken ? 'good' : 'bad'} title={t(`cloud.bounce.${outcome}`)}>
          {send.data.hint && `${t(`cloud.hint.${send.data.hint}`)} `}
          {send.data.host}: {send.data.answer}
        </Notice>
      )}
    </form>
  );
}
