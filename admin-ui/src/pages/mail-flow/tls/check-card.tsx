/** Checks a domain: which servers accept its mail, and how the connection to each is protected. */

import { Stack, Text, TextInput } from '@mantine/core';
import { useTranslation } from 'react-i18next';
import { api } from '#ui/api/client.ts';
import { reasonText } from '#ui/api/reasons.ts';
import type { HostTls, TlsCheck } from '#ui/api/types.ts';
import { SecondaryButton } from '#ui/components/buttons.tsx';
import { InlineForm } from '#ui/components/forms.tsx';
import { Card } from '#ui/components/layout.tsx';
import { ErrorNotice } from '#ui/components/notice.tsx';
import {
  BodyText,
  Caption,
  Hint,
  ItemTitle,
  LongText,
  StatusBadge,
  type Tone,
} from '#ui/components/text.tsx';
import { useAction } from '#ui/components/use-action.ts';
import { useForm } from '#ui/components/use-form.ts';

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

function dnssecState(isSigned: boolean | null): 'off' | 'signed' | 'unsigned' {
  if (isSigned === null) return 'off';
  return isSigned ? 'signed' : 'unsigned';
}

export function CheckResult({ result }: { result: TlsCheck }) {
  const { t } = useTranslation();
  const { domain, safety: securityLevel, problem, route, hosts, mtaSts, isSigned, reports, method } = result;
  return (
    <Stack gap="sm">
      <ItemTitle>{domain}</ItemTitle>
      <StatusBadge tone={TONES[securityLevel]} wraps>
        {t(`tlsOut.safety.${securityLevel}`)}
      </StatusBadge>
      {problem !== '' && <BodyText>{problem}</BodyText>}
      {method && (
        <BodyText>
          {method.level
            ? t(`tlsMethod.possible.${method.level}`)
            : t('tlsMethod.impossible', { cause: reasonText(method.causeCode, method.cause, t) })}
        </BodyText>
      )}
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
          {t(`tlsOut.dane.${dnssecState(isSigned)}`)}{' '}
          {mtaSts
            ? t('tlsOut.mtaSts', { mode: mtaSts.mode, mx: mtaSts.mx.join(', ') })
            : t('tlsOut.noMtaSts')}{' '}
          {reports.length > 0 && t('tlsOut.wantsReports', { where: reports.join(', ') })}
        </Hint>
      )}
    </Stack>
  );
}

function Host({ result: { host, safety: securityLevel, by, tlsa, problem } }: { result: HostTls }) {
  const { t } = useTranslation();
  return (
    <div>
      <LongText>{host}</LongText>
      <StatusBadge tone={TONES[securityLevel]} wraps>
        {t(`tlsOut.safety.${securityLevel}`)}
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
