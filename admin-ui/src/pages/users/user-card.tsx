/** Looks up what rules see for an address: its attributes and groups, their sources, and the rules that test them. */
import { Group, List, Stack, TextInput } from '@mantine/core';
import { useQuery } from '@tanstack/react-query';
import { useState } from 'react';
import { useTranslation } from 'react-i18next';
import { api } from '../../api/client.ts';
import type { UserSource, UserView } from '../../api/types.ts';
import { SecondaryButton } from '../../components/buttons.tsx';
import { RelativeTime } from '../../components/format.tsx';
import { StackForm } from '../../components/forms.tsx';
import { Surface } from '../../components/layout.tsx';
import { Notice } from '../../components/notice.tsx';
import { QueryResult } from '../../components/query-result.tsx';
import { Hint, StatusBadge } from '../../components/text.tsx';
import { useForm } from '../../components/use-form.ts';
import { conditionKindsQuery } from '../policy/editor/condition-kinds.ts';
import { describeCondition } from '../policy/editor/describe-rule.ts';

export function UserCard() {
  const { t } = useTranslation();
  const form = useForm({ typed: '' });
  const { typed } = form.values;
  const [address, setAddress] = useState('');
  const query = useQuery({
    queryKey: ['directory', 'person', address],
    queryFn: () => api.directory.person.query({ address }),
    enabled: address !== '',
    retry: false,
  });
  const submit = form.onSubmit(() => {
    setAddress(typed.trim());
    if (typed.trim() === address && address !== '') void query.refetch();
  });
  return (
    <Surface title={t('person.title')}>
      <StackForm onSubmit={submit} gap="sm">
        <Group align="flex-end" gap="sm">
          <TextInput
            label={t('person.address')}
            placeholder="anna@example.org"
            {...form.field('typed')}
            maxLength={320}
            style={{ flex: '1 1 14rem' }}
          />
          <SecondaryButton type="submit" disabled={typed.trim() === ''} loading={query.isFetching}>
            {t('person.look')}
          </SecondaryButton>
        </Group>
        {address !== '' && (
          <QueryResult query={query}>{(person) => <UserDetails person={person} />}</QueryResult>
        )}
      </StackForm>
    </Surface>
  );
}

function UserDetails({ person }: { person: UserView }) {
  const { t } = useTranslation();
  const { attributes, ways: memberships, sources, unknown } = person;
  const isKnown = Object.keys(attributes).length + memberships.length > 0;
  return (
    <Stack gap="sm" className="sg-long">
      {unknown && <Notice tone="warn">{t('person.unknown', { directory: unknown.directory })}</Notice>}
      {!isKnown && !unknown && <Notice tone="calm">{t('person.nobody')}</Notice>}
      {isKnown && (
        <List size="sm" listStyleType="none" aria-label={t('person.known')}>
          {Object.entries(attributes).map(([name, values]) => (
            <List.Item key={name}>
              {name}: <strong>{values.join(', ')}</strong>
            </List.Item>
          ))}
          {memberships.map(({ name, through }) => (
            <List.Item key={name}>
              {t('person.group')} <strong>{name}</strong>
              {through !== null && ` (${t('person.through', { group: through })})`}
            </List.Item>
          ))}
        </List>
      )}
      {sources.map((source) => (
        <SourceItem key={`${source.kind} ${source.name}`} source={source} />
      ))}
      <Rules rules={person.rules} />
    </Stack>
  );
}

function SourceItem({ source: { kind, name, atMs, silence: outageReason } }: { source: UserSource }) {
  const { t } = useTranslation();
  return (
    <Hint>
      {t(`person.from.${kind}`, { name })}
      {atMs !== null && (
        <>
          {' · '}
          <RelativeTime atMs={atMs} />
        </>
      )}
      {outageReason !== '' && ` · ${t('person.silent', { why: outageReason })}`}
    </Hint>
  );
}

const TONES = { always: 'good', never: 'none', perhaps: 'warn' } as const;

function Rules({ rules }: Pick<UserView, 'rules'>) {
  const { t } = useTranslation();
  const { data: kinds } = useQuery(conditionKindsQuery);
  if (!kinds) return null;
  if (rules.length === 0) return <Hint>{t('person.noRules')}</Hint>;
  return (
    <List size="sm" listStyleType="none" aria-label={t('person.rules')}>
      {rules.map(({ rule, condition, answer }) => (
        <List.Item key={`${rule} ${JSON.stringify(condition)}`}>
          <StatusBadge tone={TONES[answer]} wraps>
            {rule}: {describeCondition(condition, kinds, t)}: {t(`person.answer.${answer}`)}
          </StatusBadge>
        </List.Item>
      ))}
    </List>
  );
}
