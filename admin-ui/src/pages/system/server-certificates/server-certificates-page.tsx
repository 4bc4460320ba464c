/** This machine's HTTPS and STARTTLS certificates, with the source of each and the ways to replace it. */

import { Checkbox, FileInput, Group, PasswordInput, TextInput } from '@mantine/core';
import { useQuery } from '@tanstack/react-query';
import { useState } from 'react';
import { useTranslation } from 'react-i18next';
import { api } from '../../../api/client.ts';
import { useCan } from '../../../auth/use-session.ts';
import { SecondaryButton } from '../../../components/buttons.tsx';
import { fileAsBase64 } from '../../../components/files.ts';
import { ReasonDialog } from '../../../components/form-dialog.tsx';
import { formatDate, formatDateTime } from '../../../components/format.tsx';
import { Card, PageHeader } from '../../../components/layout.tsx';
import { Notice } from '../../../components/notice.tsx';
import { QueryResult } from '../../../components/query-result.tsx';
import { BodyText, LongText, StatusBadge } from '../../../components/text.tsx';
import { toast } from '../../../components/toast.tsx';
import { useForm } from '../../../components/use-form.ts';
import { SystemTabs } from '../system-tabs.tsx';

const POLL_MS = 3000; // An ACME order takes seconds.
const SOON_MS = 14 * 86_400_000; // The same threshold as the alert.

export function ServerCertificatesPage() {
  const { t } = useTranslation();
  const [open, setOpen] = useState<{ row: ServerRow; method: CertificateMethod } | null>(null);
  const [hasSwitchedToHttps, setHasSwitchedToHttps] = useState(false);
  const query = useQuery({
    queryKey: ['server-certificates'],
    queryFn: () => api.serverCertificates.list.query(),
    refetchInterval: POLL_MS,
  });
  return (
    <>
      <PageHeader title={t('servers.title')} lead={t('servers.lead')} />
      <SystemTabs />
      {hasSwitchedToHttps && (
        <Notice tone="calm">{t('servers.byHttps', { address: `https://${location.host}/` })}</Notice>
      )}
      <QueryResult query={query}>
        {({ rows }) =>
          rows.map((row) => (
            <ServerCard key={row.server} row={row} onMethod={(method) => setOpen({ row, method })} />
          ))
        }
      </QueryResult>
      {open && (
        <ServerCertificateDialog
          {...open}
          hostname={query.data?.hostname ?? ''}
          onClose={() => setOpen(null)}
          onDone={() => {
            setHasSwitchedToHttps(
              open.row.server === 'web' && open.row.source === 'none' && open.method !== 'stop',
            );
            void query.refetch();
          }}
        />
      )}
    </>
  );
}

function ServerCard({ row, onMethod }: { row: ServerRow; onMethod(method: CertificateMethod): void }) {
  const { t } = useTranslation();
  const can = useCan();
  const { server, source, certificate, acme } = row;
  const leftMs = (certificate?.notAfterMs ?? 0) - Date.now();
  const methods: [CertificateMethod, boolean][] = [
    ['upload', can('serverCertificates.upload')],
    ['acme', can('serverCertificates.order')],
    ['own', can('serverCertificates.useOwnAuthority') && row.mayUseOwnAuthority && source !== 'own-ca'],
    ['stop', can('serverCertificates.stopOrdering') && acme !== null],
  ];
  const badge = certificate ? (
    <StatusBadge tone={leftMs < 0 ? 'bad' : leftMs < SOON_MS ? 'warn' : 'good'}>
      {t(leftMs < 0 ? 'servers.ended' : 'servers.until', {
        day: formatDate(certificate.notAfterMs),
      })}
    </StatusBadge>
  ) : (
    <StatusBadge tone={source === 'none' ? 'none' : 'bad'}>{t('servers.none')}</StatusBadge>
  );
  const order = acme && { directory: acme.directory, at: formatDateTime(acme.dueAtMs) };
  return (
    <Card title={t(`servers.name.${server}`)} aside={badge} gap="xs">
      <BodyText>{t(`servers.source.${source}`)}</BodyText>
      {certificate && (
        <LongText>
          {t('servers.facts', {
            names: certificate.names.join(', ') || '–',
            issuer: certificate.issuer,
            intermediates: certificate.intermediates,
          })}
        </LongText>
      )}
      {order && <Notice tone="calm">{t(acme.isUnderWay ? 'servers.ordering' : 'servers.due', order)}</Notice>}
      {acme?.problem && (
        <Notice tone="warn" title={t('servers.failed')}>
          {acme.problem}
        </Notice>
      )}
      <Group gap="xs">
        {methods.flatMap(([method, isAvailable]) =>
          isAvailable ? (
            <SecondaryButton key={method} onClick={() => onMethod(method)}>
              {t(`servers.${method}.action`)}
            </SecondaryButton>
          ) : (
            []
          ),
        )}
      </Group>
    </Card>
  );
}

type ServerRow = Awaited<ReturnType<typeof api.serverCertificates.list.query>>['rows'][number];
type CertificateMethod = 'upload' | 'acme' | 'own' | 'stop';

interface DialogProps {
  readonly row: ServerRow;
  readonly method: CertificateMethod;
  readonly hostname: string;
  onClose(): void;
  onDone(): void;
}

const LETS_ENCRYPT = 'https://acme-v02.api.letsencrypt.org/directory';

/** The dialog props that all four methods share. */
function useDialogProps({ row, method, onClose, onDone }: DialogProps) {
  const { t } = useTranslation();
  return {
    title: `${t(`servers.name.${row.server}`)}: ${t(`servers.${method}.action`)}`,
    explanation: t(`servers.${method}.text`),
    action: t(`servers.${method}.confirm`),
    onClose,
    onDone() {
      if (method === 'upload' || method === 'own') toast(t('servers.inUse'));
      onDone();
    },
  };
}

/** Replaces a server's certificate by upload, through ACME or from the gateway's own CA. */
function ServerCertificateDialog(props: DialogProps) {
  const dialogProps = useDialogProps(props);
  if (props.method === 'upload') return <UploadDialog {...props} />;
  if (props.method === 'acme') return <AcmeDialog {...props} />;
  const { server } = props.row;
  const confirm = (reason: string): Promise<unknown> =>
    props.method === 'own'
      ? api.serverCertificates.useOwnAuthority.mutate({ server, reason })
      : api.serverCertificates.stopOrdering.mutate({ server, reason });
  return <ReasonDialog {...dialogProps} onConfirm={confirm} />;
}

function UploadDialog(props: DialogProps) {
  const { t } = useTranslation();
  const form = useForm({ chosen: [] as File[], password: '', otherName: false });
  const { chosen, password, otherName } = form.values;
  const upload = async (reason: string): Promise<void> => {
    const files = await Promise.all(chosen.map(async (file) => ({ base64: await fileAsBase64(file) })));
    await api.serverCertificates.upload.mutate({
      server: props.row.server,
      files,
      password,
      otherName,
      reason,
    });
  };
  return (
    <ReasonDialog {...useDialogProps(props)} blocked={chosen.length === 0} onConfirm={upload}>
      <FileInput
        data-autofocus
        multiple
        label={t('servers.upload.files')}
        placeholder={t('timeStamps.choose')}
        {...form.field('chosen')}
      />
      <PasswordInput label={t('servers.upload.password')} {...form.field('password')} autoComplete="off" />
      <Checkbox label={t('servers.upload.otherName')} {...form.checkbox('otherName')} />
    </ReasonDialog>
  );
}

function AcmeDialog(props: DialogProps) {
  const { t } = useTranslation();
  const { server, acme, certificate } = props.row;
  const form = useForm({
    names: (acme?.names ?? certificate?.names ?? [props.hostname]).join(', '),
    directory: acme?.directory ?? LETS_ENCRYPT,
    contact: acme?.contact ?? '',
    port: String(acme?.challengePort ?? 80),
    account: '',
    key: '',
    trusted: null as File | null,
    agrees: false,
  });
  const { names, directory, contact, port, account, key, trusted, agrees } = form.values;
  const field = (name: 'names' | 'directory' | 'contact' | 'port' | 'account' | 'key') => ({
    label: t(`servers.acme.${name}`),
    ...form.field(name),
  });
  const order = async (reason: string): Promise<void> =>
    api.serverCertificates.order.mutate({
      server,
      directory: directory.trim(),
      names: names.split(/[\s,]+/).filter(Boolean),
      contact: contact.trim() || null,
      challengePort: Number(port),
      trusted: trusted && { base64: await fileAsBase64(trusted) },
      account: account.trim() === '' ? null : { id: account, key },
      agreesToTerms: true,
      reason,
    });
  return (
    <ReasonDialog {...useDialogProps(props)} blocked={!agrees} onConfirm={order}>
      <TextInput {...field('names')} data-autofocus required />
      <TextInput {...field('directory')} type="url" required />
      <TextInput {...field('contact')} type="email" />
      <TextInput {...field('port')} description={t('servers.acme.portHelp')} inputMode="numeric" required />
      {directory !== LETS_ENCRYPT && (
        <>
          <FileInput
            label={t('servers.acme.trusted')}
            placeholder={t('timeStamps.choose')}
            {...form.field('trusted')}
          />
          <TextInput {...field('account')} autoComplete="off" />
          {account !== '' && <PasswordInput {...field('key')} autoComplete="off" required />}
        </>
      )}
      <Checkbox label={t('servers.acme.terms')} {...form.checkbox('agrees')} />
    </ReasonDialog>
  );
}
