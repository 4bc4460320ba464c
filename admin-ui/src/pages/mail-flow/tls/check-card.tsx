/** A look at one domain: which servers take its mail, and what protects the way to each. */
import { Button, Group, Stack, Text, TextInput } from '@mantine/core';
import { useTranslation } from 'react-i18next';
import { api } from '../../../api/client.ts';
import type { HostWay, WayCheck } from '../../../api/types.ts';
import { Mark, type Tone } from '../../../components/mark.tsx';
import { ErrorNotice } from '../../../components/notice.tsx';
import { Surface } from '../../../components/surface.tsx';
import { useAction } from '../../../components/use-action.ts';
import { useForm } from '../../../components/use-form.ts';

const TONES: Readonly<Record<WayCheck['safety'], Tone>> = {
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
    <Surface title={t('tlsOut.check')}>
      <Stack gap="md">
        <form onSubmit={submit}>
          <Group align="flex-end" gap="sm">
            <TextInput
              flex="1 1 220px"
              label={t('tlsOut.domain')}
              description={t('tlsOut.checkText')}
              placeholder="example.com"
              {...form.field('domain')}
            />
            <Button type="submit" variant="default" loading={check.isPending}>
              {t('tlsOut.checkNow')}
            </Button>
          </Group>
        </form>
        <ErrorNotice error={check.error} />
        <div aria-live="polite">{check.data && <Way way={check.data} />}</div>
      </Stack>
    </Surface>
  );
}

function Way({ way }: { way: WayCheck }) {
  const { t } = useTranslation();
  const { domain, safety, problem, route, hosts, mtaSts, isSigned, reports } = way;
  return (
    <Stack gap="sm">
      <Text fw={600} className="sg-long">
        {domain}
      </Text>
      <Mark tone={TONES[safety]} wraps>
        {t(`tlsOut.safety.${safety}`)}
      </Mark>
      {problem !== '' && <Text size="sm">{problem}</Text>}
      {route && (
        <Text size="sm" className="sg-long">
          {t('tlsOut.route', { server: `${route.host}:${route.port}`, level: route.level })}
        </Text>
      )}
      {hosts.map((host) => (
        <Host key={host.host} way={host} />
      ))}
      {route === null && (
        <Text size="sm" c="dimmed" className="sg-long">
          {t(`tlsOut.dane.${isSigned === null ? 'off' : isSigned ? 'signed' : 'unsigned'}`)}{' '}
          {mtaSts
            ? t('tlsOut.mtaSts', { mode: mtaSts.mode, mx: mtaSts.mx.join(', ') })
            : t('tlsOut.noMtaSts')}{' '}
          {reports.length > 0 && t('tlsOut.wantsReports', { where: reports.join(', ') })}
        </Text>
      )}
    </Stack>
  );
}

function Host({ way: { host, safety, by, tlsa, problem } }: { way: HostWay }) {
  const { t } = useTranslation();
  return (
    <div>
      <Text size="sm" className="sg-long">
        {host}
      </Text>
      <Mark tone={TONES[safety]} wraps>
        {t(`tlsOut.safety.${safety}`)}
        {by !== '' && ` (${t(`tlsOut.by.${by}`)})`}
      </Mark>
      {problem !== '' && <Text size="xs">{problem}</Text>}
      {tlsa.map((record) => (
        <Text key={record} size="xs" c="dimmed" ff="monospace" className="sg-long">
          {record}
        </Text>
      ))}
    </div>
  );
}
