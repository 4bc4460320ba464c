/** The HTTPS and STARTTLS certificates, shared and local, with the source of each and the methods for replacing it. */

import { Anchor, Checkbox, FileInput, Group, PasswordInput, Text } from '@mantine/core';
import { useQuery } from '@tanstack/react-query';
import { useState } from 'react';
import { useTranslation } from 'react-i18next';
import { api } from '#ui/api/client.ts';
import { trpc } from '#ui/api/query-client.ts';
import { useCan } from '#ui/auth/use-session.ts';
import { AcmeFields, AcmeStatus, toAcmeTerms, useAcmeForm } from '#ui/components/acme-order.tsx';
import { SecondaryButton } from '#ui/components/buttons.tsx';
import { badgeColumn } from '#ui/components/columns.tsx';
import { RadioGroupField } from '#ui/components/fields.tsx';
import { fileAsBase64, requireUploadable } from '#ui/components/files.ts';
import { ReasonDialog } from '#ui/components/form-dialog.tsx';
import { formatDate } from '#ui/components/format.tsx';
import { Card, PageHeader } from '#ui/components/layout.tsx';
import { DataTable } from '#ui/components/lists.tsx';
import { Notice } from '#ui/components/notice.tsx';
import { QueryResult } from '#ui/components/query-result.tsx';
import { BodyText, LongText, StatusBadge } from '#ui/components/text.tsx';
import { DAY_MS } from '#ui/components/time-units.ts';
import { toast } from '#ui/components/toast.tsx';
import { useForm } from '#ui/components/use-form.ts';

const POLL_MS = 3000; // An ACME order takes seconds.
const EXPIRY_WARNING_MS = 14 * DAY_MS; // The same threshold as the alert.

/** The certificate of a domain's host name is always shared. */
const NO_LOCAL_CERTIFICATE = {
  source: 'none',
  certificate: null,
  acme: null,
  mayUseOwnAuthority: false,
  mayShare: true,
} as const;

export function ServerCertificatesPage() {
  const { t } = useTranslation();
  const [dialog, setDialog] = useState<{ row: ServerRow; method: CertificateMethod } | null>(null);
  const [hasSwitchedToHttps, setHasSwitchedToHttps] = useState(false);
  const query = useQuery(trpc.serverCertificates.list.queryOptions(undefined, { refetchInterval: POLL_MS }));
  const httpsAddress = `https://${location.host}/`;
  // The gateway has stopped serving HTTP, so this page can load nothing more.
  const hasLostHttp = hasSwitchedToHttps && query.failureCount > 0;
  return (
    <>
      <PageHeader title={t('servers.title')} lead={t('servers.lead')} />
      {hasSwitchedToHttps && (
        <Notice tone="calm">
          {t('servers.byHttps', { address: httpsAddress })}{' '}
          <Anchor size="sm" underline="always" href={httpsAddress}>
            {t('servers.continueByHttps')}
          </Anchor>
        </Notice>
      )}
      {!hasLostHttp && (
        <QueryResult query={query}>
          {({ rows, hosts }) =>
            [...rows, ...hosts.map((host) => ({ ...NO_LOCAL_CERTIFICATE, ...host }))].map(
              (row: ServerRow) => (
                <ServerCard
                  key={`${row.server} ${row.host}`}
                  row={row}
                  onMethod={(method) => setDialog({ row, method })}
                />
              ),
            )
          }
        </QueryResult>
      )}
      {dialog && (
        <ServerCertificateDialog
          {...dialog}
          hostname={query.data?.hostname ?? ''}
          serviceName={query.data?.serviceName ?? null}
          onClose={() => setDialog(null)}
          onDone={() => {
            setHasSwitchedToHttps(
              dialog.row.server === 'web' &&
                dialog.row.source === 'none' &&
                !dialog.row.shared &&
                dialog.method !== 'stop',
            );
            void query.refetch();
          }}
        />
      )}
    </>
  );
}

type Certificate = Pick<ServerRow, 'source' | 'certificate' | 'acme'>;

function ValidityBadge({ source, certificate }: Certificate) {
  const { t } = useTranslation();
  if (!certificate)
    return <StatusBadge tone={source === 'none' ? 'none' : 'bad'}>{t('servers.none')}</StatusBadge>;
  const remainingMs = certificate.notAfterMs - Date.now();
  const validTone = remainingMs < EXPIRY_WARNING_MS ? 'warn' : 'good';
  return (
    <StatusBadge tone={remainingMs < 0 ? 'bad' : validTone}>
      {t(remainingMs < 0 ? 'servers.ended' : 'servers.until', { day: formatDate(certificate.notAfterMs) })}
    </StatusBadge>
  );
}

function CertificateDetails({ certificate, acme }: Certificate) {
  const { t } = useTranslation();
  return (
    <>
      {certificate && (
        <LongText>
          {t('servers.facts', {
            names: certificate.names.join(', ') || '–',
            issuer: certificate.issuer,
            intermediates: certificate.intermediates,
          })}
        </LongText>
      )}
      {acme && <AcmeStatus acme={acme} />}
    </>
  );
}

function SectionTitle({ title, status }: { title: string; status: Certificate }) {
  return (
    <Group justify="space-between" gap="xs">
      <Text fw={600}>{title}</Text>
      <ValidityBadge {...status} />
    </Group>
  );
}

const STATE_TONES = {
  installed: 'good',
  overridden: 'none',
  pending: 'warn',
  unknown: 'warn',
  failed: 'bad',
} as const;

function SharedCertificate({ shared, row }: { shared: NonNullable<ServerRow['shared']>; row: ServerRow }) {
  const { t } = useTranslation();
  const title =
    row.host === undefined ? t('servers.scope.shared') : t('servers.host.certificate', { host: row.host });
  const gatewayColumnLabel = t(
    row.server === 'webmail' ? 'servers.host.webmailServer' : 'backup.column.gateway',
  );
  return (
    <>
      <SectionTitle title={title} status={shared} />
      {shared.source !== 'none' && <BodyText>{t(`servers.source.${shared.source}`)}</BodyText>}
      <CertificateDetails {...shared} />
      {shared.isKeyExposed && <Notice tone="warn">{t('servers.keyExposed')}</Notice>}
      <DataTable<(typeof shared.gateways)[number]>
        bare
        name={title}
        rows={shared.gateways}
        columns={[
          { label: gatewayColumnLabel, value: (row) => row.name },
          badgeColumn(
            t('list.state'),
            (row) => t(`servers.state.${row.state}`),
            (row) => STATE_TONES[row.state],
          ),
          { label: t('list.details'), value: (row) => row.problem },
        ]}
        rowKey={(row) => row.name}
      />
    </>
  );
}

const hasOwnFile = ({ source }: ServerRow): boolean => source !== 'none' && source !== 'own-ca';

const getTranslationTopic = (method: CertificateMethod, { host }: ServerRow) =>
  method === 'removeShared' && host !== undefined ? ('host.remove' as const) : method;

function HostUsage({ row: { domains = [], shared } }: { row: ServerRow }) {
  const { t } = useTranslation();
  return (
    <BodyText>
      {domains.length === 0
        ? t('servers.host.unused')
        : t('servers.host.usedBy', { domains: domains.join(', ') })}
      {!shared?.certificate && ` ${t('servers.host.default')}`}
    </BodyText>
  );
}

function ServerCard({ row, onMethod }: { row: ServerRow; onMethod(method: CertificateMethod): void }) {
  const { t } = useTranslation();
  const can = useCan();
  const { server, source, acme, shared } = row;
  const methods: [CertificateMethod, boolean][] = [
    ['upload', can('serverCertificates.upload')],
    ['acme', can('serverCertificates.order')],
    ['own', can('serverCertificates.useOwnAuthority') && row.mayUseOwnAuthority && source !== 'own-ca'],
    ['stop', can('serverCertificates.stopOrdering') && Boolean(acme ?? shared?.acme)],
    ['useShared', can('serverCertificates.remove') && Boolean(shared?.certificate) && hasOwnFile(row)],
    ['removeShared', can('serverCertificates.remove') && shared !== null],
  ];
  const showLocal = row.host === undefined && (!shared?.certificate || source !== 'none' || acme !== null);
  const title = [t(`servers.name.${server}`), row.host].filter(Boolean).join(' · ');
  return (
    <Card title={title} aside={!shared && <ValidityBadge {...row} />} gap="xs">
      {shared && <SharedCertificate shared={shared} row={row} />}
      {row.host !== undefined && <HostUsage row={row} />}
      {shared && showLocal && <SectionTitle title={t('servers.scope.local')} status={row} />}
      {showLocal && (source !== 'none' || !shared?.certificate) && (
        <BodyText>{t(`servers.source.${source}`)}</BodyText>
      )}
      <CertificateDetails {...row} />
      <Group gap="xs">
        {methods.flatMap(([method, isAvailable]) =>
          isAvailable ? (
            <SecondaryButton key={method} onClick={() => onMethod(method)}>
              {t(`servers.${getTranslationTopic(method, row)}.action`)}
            </SecondaryButton>
          ) : (
            []
          ),
        )}
      </Group>
    </Card>
  );
}

type ServerRow = Awaited<ReturnType<typeof api.serverCertificates.list.query>>['rows'][number] & {
  readonly host?: string;
  readonly domains?: readonly string[];
};
type CertificateMethod = 'upload' | 'acme' | 'own' | 'stop' | 'useShared' | 'removeShared';

interface DialogProps {
  readonly row: ServerRow;
  readonly method: CertificateMethod;
  readonly hostname: string;
  readonly serviceName: string | null;
  onClose(): void;
  onDone(): void;
}

/** The dialog props that all methods share. */
function useDialogProps({ row, method, onClose, onDone }: DialogProps, isShared = false) {
  const { t } = useTranslation();
  return {
    title: `${row.host ?? t(`servers.name.${row.server}`)}: ${t(`servers.${getTranslationTopic(method, row)}.action`)}`,
    explanation: t(
      method === 'acme' && row.host && row.server === 'webmail'
        ? 'servers.host.acmeText'
        : `servers.${getTranslationTopic(method, row)}.text`,
    ),
    action: t(`servers.${getTranslationTopic(method, row)}.confirm`),
    onClose,
    onDone() {
      const isOverriddenByShared = method === 'own' && Boolean(row.shared?.certificate);
      if (isShared && method === 'upload') toast(t('servers.savedForAll'));
      else if (isOverriddenByShared) toast(t('servers.besideShared'));
      else if (method === 'upload' || method === 'own' || method === 'useShared') toast(t('servers.inUse'));
      onDone();
    },
  };
}

/** The choice between the shared certificate and this gateway's own. `field` is null if there is no choice. */
function useScope(hasChoice: boolean, defaultsToShared: boolean) {
  const { t } = useTranslation();
  const [scope, setScope] = useState<'shared' | 'local'>(defaultsToShared ? 'shared' : 'local');
  const choices = { shared: t('servers.scope.shared'), local: t('servers.scope.local') };
  return {
    shared: scope === 'shared',
    field: hasChoice ? (
      <RadioGroupField
        label={t('servers.scope.label')}
        value={scope}
        onChange={(value) => setScope(value === 'shared' ? 'shared' : 'local')}
        choices={choices}
      />
    ) : null,
  };
}

/** For a new certificate. It is shared unless this gateway already has its own. */
function useNewScope(row: ServerRow) {
  const hasChoice = row.mayShare || row.shared !== null;
  return useScope(hasChoice && row.host === undefined, hasChoice && !hasOwnFile(row) && row.acme === null);
}

/** Replaces a server's certificate by upload, through ACME or from the gateway's own CA, or removes it. */
function ServerCertificateDialog(props: DialogProps) {
  const dialogProps = useDialogProps(props);
  const { method, row } = props;
  const { shared, field } = useScope(Boolean(row.acme && row.shared?.acme), row.acme === null);
  if (method === 'upload') return <UploadDialog {...props} />;
  if (method === 'acme') return <AcmeDialog {...props} />;
  const { server, host } = row;
  function confirm(reason: string): Promise<unknown> {
    if (method === 'own') return api.serverCertificates.useOwnAuthority.mutate({ server, reason });
    if (method === 'stop')
      return api.serverCertificates.stopOrdering.mutate({ server, shared, host, reason });
    return api.serverCertificates.remove.mutate({ server, shared: method === 'removeShared', host, reason });
  }
  return (
    <ReasonDialog
      needsReason={false}
      {...dialogProps}
      dangerous={method === 'removeShared'}
      onConfirm={confirm}
    >
      {method === 'stop' && field}
    </ReasonDialog>
  );
}

function UploadDialog(props: DialogProps) {
  const { t } = useTranslation();
  const form = useForm({ selected: [] as File[], password: '', otherName: false });
  const { selected, password, otherName } = form.values;
  const scope = useNewScope(props.row);
  const upload = async (reason: string): Promise<void> => {
    requireUploadable(...selected);
    const files = await Promise.all(selected.map(async (file) => ({ base64: await fileAsBase64(file) })));
    await api.serverCertificates.upload.mutate({
      server: props.row.server,
      host: props.row.host,
      shared: scope.shared,
      files,
      password,
      otherName,
      reason,
    });
  };
  return (
    <ReasonDialog
      needsReason={false}
      {...useDialogProps(props, scope.shared)}
      blocked={selected.length === 0}
      onConfirm={upload}
    >
      {scope.field}
      <FileInput
        data-autofocus
        multiple
        label={t('servers.upload.files')}
        placeholder={t('timeStamps.choose')}
        {...form.field('selected')}
      />
      <PasswordInput label={t('servers.upload.password')} {...form.field('password')} autoComplete="off" />
      {props.row.host === undefined && (
        <Checkbox label={t('servers.upload.otherName')} {...form.checkbox('otherName')} />
      )}
    </ReasonDialog>
  );
}

function AcmeDialog(props: DialogProps) {
  const { t } = useTranslation();
  const { row, serviceName, hostname } = props;
  const { server, host } = row;
  const scope = useNewScope(row);
  const { acme, certificate } = scope.shared ? (row.shared ?? { acme: null, certificate: null }) : row;
  const form = useAcmeForm(
    acme,
    host ? [host] : (acme?.names ?? certificate?.names ?? [(scope.shared && serviceName) || hostname]),
  );
  const order = async (reason: string): Promise<unknown> =>
    api.serverCertificates.order.mutate({
      server,
      host,
      shared: scope.shared,
      ...(await toAcmeTerms(form)),
      reason,
    });
  return (
    <ReasonDialog
      needsReason={false}
      {...useDialogProps(props)}
      blocked={!form.values.agrees}
      onConfirm={order}
    >
      {scope.field}
      <AcmeFields
        form={form}
        hasFixedNames={host !== undefined}
        namesHelp={scope.shared && host === undefined && t('servers.acme.sharedNamesHelp')}
      />
    </ReasonDialog>
  );
}
