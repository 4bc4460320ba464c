/** What a client would be told: a dry run of the rules in force. */
import { Button, Group, NativeSelect, SimpleGrid, Stack, Text, TextInput } from '@mantine/core';
import { type FormEvent, useState } from 'react';
import { useTranslation } from 'react-i18next';
import { api } from '../../../api/client.ts';
import type { DoorAnswer } from '../../../api/types.ts';
import { ErrorNotice } from '../../../components/notice.tsx';
import { Surface } from '../../../components/surface.tsx';
import { useAction } from '../../../components/use-action.ts';

export function DoorTryCard({ listeners }: { listeners: readonly string[] }) {
  const { t } = useTranslation();
  const [peer, setPeer] = useState('');
  const [listener, setListener] = useState('');
  const [sender, setSender] = useState('');
  const [recipient, setRecipient] = useState('');
  const trial = useAction(() =>
    api.door.explain.mutate({
      peer: peer.trim(),
      ...(listener && { listener }),
      ...(sender.trim() && { sender: sender.trim() === '<>' ? '' : sender.trim() }),
      ...(recipient.trim() && { recipient: recipient.trim() }),
    }),
  );
  const submit = (event: FormEvent): void => {
    event.preventDefault();
    trial.mutate();
  };
  return (
    <Surface title={t('door.try')}>
      <form onSubmit={submit}>
        <Stack>
          <SimpleGrid cols={{ base: 1, sm: 2 }}>
            <TextInput
              label={t('door.field.peer')}
              placeholder="192.0.2.1"
              value={peer}
              onChange={(event) => setPeer(event.currentTarget.value)}
              required
            />
            <NativeSelect
              label={t('door.field.listener')}
              value={listener}
              onChange={(event) => setListener(event.currentTarget.value)}
              data={[{ value: '', label: t('door.each') }, ...listeners]}
            />
            <TextInput
              label={t('door.field.sender')}
              value={sender}
              onChange={(event) => setSender(event.currentTarget.value)}
            />
            <TextInput
              label={t('door.field.recipient')}
              value={recipient}
              onChange={(event) => setRecipient(event.currentTarget.value)}
            />
          </SimpleGrid>
          <Group>
            <Button type="submit" variant="default" loading={trial.isPending} disabled={peer.trim() === ''}>
              {t('door.tryNow')}
            </Button>
          </Group>
          <ErrorNotice error={trial.error} />
          <div role="status">
            {trial.data?.map((answer) => (
              <AnswerLines key={answer.listener} answer={answer} />
            ))}
          </div>
        </Stack>
      </form>
    </Surface>
  );
}

function AnswerLines({ answer: { listener, rule, steps, dns } }: { answer: DoorAnswer }) {
  const { t } = useTranslation();
  return (
    <Stack gap={2} mb="sm">
      <Text size="sm" fw={600} className="sg-long">
        {listener}: {rule ? t('door.decides', { rule: rule.name }) : t('door.noRule')}
      </Text>
      {steps.map(({ step, refusal }) => (
        <Text key={step} size="sm" className="sg-long">
          {t(`door.step.${step}`)}: {refusal ?? t('door.taken')}
        </Text>
      ))}
      {dns.map(({ check, then }) => (
        <Text key={check} size="sm" className="sg-long">
          {t(`door.check.${check}`)}: {t(`door.then.${then}`)}
        </Text>
      ))}
    </Stack>
  );
}
