/** Explains in one sentence how a recipient's message was protected, with links to the deciding rule and the recipient's keys. */
import { Group } from '@mantine/core';
import { useTranslation } from 'react-i18next';
import type { MessageTrace } from '../../api/types.ts';
import { useCan } from '../../auth/use-session.ts';
import { TextLink } from '../../components/links.tsx';
import { ItemTitle } from '../../components/text.tsx';

type Answer = MessageTrace['answers'][number];

export function Summary({ answer, recipient }: { answer: Answer; recipient: string }) {
  const { t } = useTranslation();
  const can = useCan();
  const methods =
    answer.kind === 'not-possible' ? answer.missing : answer.kind === 'encrypted' ? [answer.method] : [];
  const sentence = t(answer.rule === '' ? `answer.${answer.kind}-no-rule` : `answer.${answer.kind}`, {
    defaultValue: t(`answer.${answer.kind}`),
    rule: answer.rule,
    recipient,
    methods: methods.map((method) => t(`technology.${method}`, method)).join(', '),
    why: 'why' in answer ? t(`failure.${answer.why}`, answer.why) : '',
  });
  const isAboutKeys =
    answer.kind === 'not-possible' || ('why' in answer && answer.why.startsWith('recipient-key-missing'));
  return (
    <div>
      <ItemTitle>{sentence}</ItemTitle>
      <Group gap="md">
        {answer.rule !== '' && can('policy.state') && (
          <TextLink size="sm" to="/rules" hash={`rule:${answer.rule}`}>
            {t('answer.toRule')}
          </TextLink>
        )}
        {isAboutKeys && can('certificates.list') && (
          <TextLink size="sm" to="/certificates" search={{ search: recipient }}>
            {t('answer.toKeys', { recipient })}
          </TextLink>
        )}
      </Group>
    </div>
  );
}
