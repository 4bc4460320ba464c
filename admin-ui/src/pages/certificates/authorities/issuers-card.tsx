/** External CAs that issue user certificates automatically. */

import { FileInput, Group, PasswordInput, Select, Stack, TextInput } from '@mantine/core';
import { useQuery } from '@tanstack/react-query';
import { type ReactNode, useState } from 'react';
import { useTranslation } from 'react-i18next';
import { api } from '../../../api/client.ts';
import type { IssuerOutcome, IssuerRow } from '../../../api/types.ts';
import { useCan } from '../../../auth/use-session.ts';
import { RowButton, SecondaryButton } from '../../../components/buttons.tsx';
import { TextField } from '../../../components/fields.tsx';
import { dialogTexts, ReasonDialog } from '../../../components/form-dialog.tsx';
import { formatDate, formatDateTime } from '../../../components/format.tsx';
import { Surface } from '../../../components/layout.tsx';
import { RowList } from '../../../components/lists.tsx';
import { Notice } from '../../../components/notice.tsx';
import { BodyText, Caption, LongText, RowTitle } from '../../../components/text.tsx';
import { useForm } from '../../../components/use-form.ts';
import { SigningRequest } from '../signing-request.tsx';
import { DomainSelect } from './domain-select.tsx';

export function IssuersCard() {
  const { t } = useTranslation();
  const can = useCan();
  const [edited, setEdited] = useState<IssuerRow | 'new' | null>(null);
  const [removed, setRemoved] = useState<string | null>(null);
  const [testAddress, setTestAddress] = useState<string | null>(null);
  const [outcome, setOutcome] = useState<IssuerOutcome | null>(null);
  const query = useQuery({ queryKey: ['issuers'], queryFn: () => api.issuers.list.query() });
  const canEdit = can('issuers.set');
  return (
    <Surface title={t('issuers.title')}>
      <BodyText mb="md">{t('issuers.text')}</BodyText>
      <Stack gap="md">
        <RowList
          name={t('issuers.title')}
          rows={query.data ?? []}
          columns={[
            { label: t('list.domain'), value: (row) => row.domain },
            { label: t('list.address'), value: (row) => row.url },
            {
              label: t('list.details'),
              value: ({ issued, waiting }) => t('issuers.counts', { issued, waiting }),
            },
          ]}
          renderRow={(row) => (
            <IssuerItem key={row.domain} row={row}>
              {canEdit && (
                <>
                  <RowButton onClick={() => setEdited(row)}>{t('issuers.change')}</RowButton>
                  <RowButton onClick={() => setRemoved(row.domain)}>{t('issuers.remove.action')}</RowButton>
                </>
              )}
            </IssuerItem>
          )}
        />
        {outcome && <Outcome outcome={outcome} />}
        {canEdit && (
          <Group>
            <SigningRequest />
            <SecondaryButton onClick={() => setEdited('new')}>{t('issuers.connect')}</SecondaryButton>
            {(query.data?.length ?? 0) > 0 && (
              <SecondaryButton onClick={() => setTestAddress('')}>{t('issuers.try.action')}</SecondaryButton>
            )}
          </Group>
        )}
      </Stack>
      {edited && <IssuerDialog row={edited === 'new' ? null : edited} onClose={() => setEdited(null)} />}
      <ReasonDialog
        opened={testAddress !== null}
        {...dialogTexts(t, 'issuers.try')}
        blocked={testAddress?.trim() === ''}
        onClose={() => setTestAddress(null)}
        onConfirm={async (reason) => {
          setOutcome(await api.issuers.request.mutate({ address: testAddress?.trim() ?? '', reason }));
        }}
        invalidates={[['issuers']]}
      >
        <TextField
          type="email"
          label={t('issuers.try.address')}
          value={testAddress ?? ''}
          onChange={setTestAddress}
          required
        />
      </ReasonDialog>
      <ReasonDialog
        opened={removed !== null}
        {...dialogTexts(t, 'issuers.remove')}
        onClose={() => setRemoved(null)}
        onConfirm={(reason) => api.issuers.remove.mutate({ domain: removed ?? '', reason })}
        invalidates={[['issuers']]}
      />
    </Surface>
  );
}

function IssuerItem({ row, children }: { readonly row: IssuerRow; readonly children: ReactNode }) {
  const { t } = useTranslation();
  const { domain, url, issued, waiting, problems, identityUntilMs } = row;
  return (
    <div>
      <RowTitle>{domain === '*' ? t('profiles.all') : domain}</RowTitle>
      <LongText>{url}</LongText>
      <Caption>{t('issuers.counts', { issued, waiting })}</Caption>
      {identityUntilMs !== null && (
        <Caption>{t('issuers.identityUntil', { day: formatDate(identityUntilMs) })}</Caption>
      )}
      {problems.map(({ address, why }) => (
        <LongText key={address}>{t('issuers.problem', { address, why })}</LongText>
      ))}
      {row.moreProblems && <BodyText>{t('directory.more', { count: row.moreProblems })}</BodyText>}
      <Group gap="xs" mt="xs">
        {children}
      </Group>
    </div>
  );
}

function Outcome({ outcome }: { readonly outcome: IssuerOutcome }) {
  const { t } = useTranslation();
  if (outcome.kind === 'issued') {
    const day = formatDate(outcome.notAfterMs);
    return <Notice tone="good">{t('issuers.outcome.issued', { day })}</Notice>;
  }
  if (outcome.why !== '') {
    return <Notice tone="bad">{t(`issuers.outcome.${outcome.kind}`, { why: outcome.why })}</Notice>;
  }
  const at = outcome.kind === 'waits' ? formatDateTime(outcome.askAtMs) : '';
  return <Notice tone="calm">{t('issuers.outcome.later', { at })}</Notice>;
}

interface DialogProps {
  /** Null for a new issuer. */
  readonly row: IssuerRow | null;
  onClose(): void;
}

/** Connects an external CA to a mail domain, or edits the connection. */
function IssuerDialog({ row, onClose }: DialogProps) {
  const { t } = useTranslation();
  const form = useForm({
    domain: row?.domain ?? '*',
    protocol: (row?.protocol ?? 'est') as IssuerRow['protocol'],
    contact: row?.contact ?? '',
    url: row?.url ?? '',
    user: row?.user ?? '',
    password: '',
    file: null as File | null,
    identity: null as File | null,
  });
  const { domain, protocol, contact, url, user, password, file, identity } = form.values;
  const isAcme = protocol === 'acme';
  return (
    <ReasonDialog
      title={t('issuers.connect')}
      explanation={t(isAcme ? 'issuers.acmeText' : 'issuers.dialogText')}
      action={t('issuers.save')}
      blocked={url.trim() === ''}
      onClose={onClose}
      onConfirm={async (reason) =>
        api.issuers.set.mutate({
          domain,
          protocol,
          url: url.trim(),
          contact: (isAcme && contact.trim()) || null,
          ...(!isAcme && identity && { identity: await identity.text() }),
          user: user.trim() || null,
          ...(password !== '' && { password }),
          trust: file ? await file.text() : (row?.trust ?? null),
          reason,
        })
      }
      invalidates={[['issuers']]}
    >
      <DomainSelect {...form.field('domain')} disabled={row !== null} />
      <Select
        label={t('issuers.field.protocol')}
        {...form.field('protocol')}
        data={[
          { value: 'est', label: 'EST' },
          { value: 'acme', label: 'ACME' },
        ]}
      />
      <TextInput
        type="url"
        data-autofocus
        label={t(isAcme ? 'issuers.field.directory' : 'issuers.field.url')}
        placeholder={`https://ca.example.com/${isAcme ? 'directory' : '.well-known/est'}`}
        {...form.field('url')}
        required
      />
      <TextInput
        label={t(isAcme ? 'issuers.field.binding' : 'timeStamps.field.user')}
        {...form.field('user')}
        autoComplete="off"
      />
      {user.trim() !== '' && (
        <PasswordInput
          label={t(isAcme ? 'issuers.field.macKey' : 'timeStamps.field.password')}
          description={row?.user ? t('timeStamps.keepsPassword') : undefined}
          {...form.field('password')}
          autoComplete="new-password"
        />
      )}
      {isAcme && <TextInput type="email" label={t('issuers.field.contact')} {...form.field('contact')} />}
      {!isAcme && (
        <FileInput
          label={t('issuers.field.identity')}
          description={row?.identityUntilMs ? t('issuers.keepsIdentity') : undefined}
          placeholder={t('timeStamps.choose')}
          accept=".pem"
          {...form.field('identity')}
          clearable
        />
      )}
      <FileInput
        label={t('issuers.field.trust')}
        description={t(row?.trust ? 'timeStamps.keepsTrusted' : 'issuers.trustHelp')}
        placeholder={t('timeStamps.choose')}
        accept=".pem,.crt,.cer"
        {...form.field('file')}
        clearable
      />
    </ReasonDialog>
  );
}
