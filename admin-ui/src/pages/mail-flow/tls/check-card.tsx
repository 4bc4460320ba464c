/** Checks a domain: which servers accept its mail, and how the connection to each is protected. */
import { Stack, Text, TextInput } from '@mantine/core';
import { useTranslation } from 'react-i18next';
import { api } from '../../../api/client.ts';
import type { HostTls, TlsCheck } from '../../../api/types.ts';
import { SecondaryButton } from '../../../components/buttons.tsx';
import { InlineForm } from '../../../components/forms.tsx';
import { Card } from '../../../components/layout.tsx';
import { ErrorNotice } from '../../../components/notice.tsx';
import {
  BodyText,
  Caption,
  Hint,
  ItemTitle,
  LongText,
  StatusBadge,
  type Tone,
} from '../../../components/text.tsx';
import { useAction } from '../../../components/use-action.ts';
import { useForm } from '../../../components/use-form.ts';

const TONES: Readonly<Record<TlsCheck['safety'], Tone>> = {
  proven: 'good',
  named: 'calm',
  encrypted: 'calm',
  offered: 'warn',
  clear: 'bad',
  closed: 'bad',
};

export function CheckCard() {
  const { t } = useTranslation();
  const form = useForm({ domain: '' });
  const { domain } = form.values;
  const check = useAction(() => api.tlsOut.check.query({ domain: domain.trim() }));
  const submit = form.onSubmit(() => {
    if (domain.trim() !== '') check.mutate();
  });
  return (
    <Card title={t('tlsOut.check')} gap="md">
      <InlineForm onSubmit={submit}>
        <TextInput
          flex="1 1 220px"
          label={t('tlsOut.domain')}
          description={t('tlsOut.checkText')}
          placeholder="example.com"
          {...form.field('domain')}
        />
        <SecondaryButton type="submit" loading={check.isPending}>
          {t('tlsOut.checkNow')}
        </SecondaryButton>
      </InlineForm>
      <ErrorNotice error={check.error} />
      <div aria-live="polite">{check.data && <CheckResult result={check.data} />}</div>
    </Card>
  );
}

function CheckResult({ result }: { result: TlsCheck }) {
  const { t } = useTranslation();
  const { domain, safety, problem, route, hosts, mtaSts, isSigned, reports } = result;
  return (
    <Stack gap="sm">
      <ItemTitle>{domain}</ItemTitle>
      <StatusBadge tone={TONES[safety]} wraps>
        {t(`tlsOut.safety.${safety}`)}
      </StatusBadge>
      {problem !== '' && <BodyText>{problem}</BodyText>}
      {route && (
        <LongText>
          {t('tlsOut.route', { server: `${route.host}:${route.port}`, level: route.level })}
        </LongText>
      )}
      {hosts.map((host) => (
        <Host key={host.host} result={host} />
      ))}
      {route === null && (
        <Hint long>
          {t(`tlsOut.dane.${isSigned === null ? 'off' : isSigned ? 'signed' : 'unsigned'}`)}{' '}
          {mtaSts
            ? t('tlsOut.mtaSts', { mode: mtaSts.mode, mx: mtaSts.mx.join(', ') })
            : t('tlsOut.noMtaSts')}{' '}
          {reports.length > 0 && t('tlsOut.wantsReports', { where: reports.join(', ') })}
        </Hint>
      )}
    </Stack>
  );
}

function Host({ result: { host, safety, by, tlsa, problem } }: { result: HostTls }) {
  const { t } = useTranslation();
  return (
    <div>
      <LongText>{host}</LongText>
      <StatusBadge tone={TONES[safety]} wraps>
        {t(`tlsOut.safety.${safety}`)}
        {by !== '' && ` (${t(`tlsOut.by.${by}`)})`}
      </StatusBadge>
      {problem !== '' && <Text size="xs">{problem}</Text>}
      {tlsa.map((record) => (
        <Caption key={record} ff="monospace" long>
          {record}
        </Caption>
      ))}
    </div>
  );
}
