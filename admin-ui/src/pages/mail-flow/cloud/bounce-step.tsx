/** Reports of mail systems have no sender, so that they pass the way back only by who the gateway is: tried before all other mail. */
import { Group, TextInput } from '@mantine/core';
import { useTranslation } from 'react-i18next';
import { api } from '../../../api/client.ts';
import { useCan } from '../../../auth/use-session.ts';
import { SecondaryButton } from '../../../components/buttons.tsx';
import { ErrorNotice, Notice } from '../../../components/notice.tsx';
import { useAction } from '../../../components/use-action.ts';
import { useForm } from '../../../components/use-form.ts';
import { CloudStep, type StepProps } from './cloud-step.tsx';
import { CLOUD_KEY } from './use-cloud.ts';

type BounceTest = 'bounce-in' | 'bounce-out';

export function BounceStep({ number, server: { name, settings, passed, certificate } }: StepProps) {
  const { t } = useTranslation();
  const isOutNeeded = settings.wayOut === 'tenant';
  const tests: readonly BounceTest[] = isOutNeeded ? ['bounce-in', 'bounce-out'] : ['bounce-in'];
  const isReady = settings.kind === 'google-workspace' || certificate !== null;
  return (
    <CloudStep
      number={number}
      title={t('cloud.bounce.title')}
      text={t('cloud.bounce.text')}
      done={tests.every((test) => passed[test] !== undefined)}
    >
      {tests.map((test) => (
        <Bounce key={test} name={name} test={test} isReady={isReady} />
      ))}
    </CloudStep>
  );
}

function Bounce({ name, test, isReady }: { name: string; test: BounceTest; isReady: boolean }) {
  const { t } = useTranslation();
  const can = useCan();
  const form = useForm({ address: '' });
  const send = useAction(
    () => api.cloud.sendBounce.mutate({ name, test, address: form.values.address.trim() }),
    {
      invalidates: [CLOUD_KEY],
    },
  );
  if (!can('cloud.sendBounce')) return null;
  const taken = send.data?.taken ? 'taken' : 'refused';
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
        <Notice tone={send.data.taken ? 'good' : 'bad'} title={t(`cloud.bounce.${taken}`)}>
          {send.data.hint && `${t(`cloud.hint.${send.data.hint}`)} `}
          {send.data.host}: {send.data.answer}
        </Notice>
      )}
    </form>
  );
}
