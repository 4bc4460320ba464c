/**
 * Domain keys, for partners that run a gateway, and the company key, with their expiry and public key downloads. The company key is
 * the OpenPGP key that certifies the users' keys.
 */

import { Group } from '@mantine/core';
import { IconDownload, IconKey, IconKeyOff } from '@tabler/icons-react';
import { useQuery } from '@tanstack/react-query';
import type { TFunction } from 'i18next';
import { useState } from 'react';
import { useTranslation } from 'react-i18next';
import { api } from '#ui/api/client.ts';
import { INPUTS } from '#ui/api/input-bounds.ts';
import { trpc } from '#ui/api/query-client.ts';
import type { DomainKeyList } from '#ui/api/types.ts';
import { useCan } from '#ui/auth/use-session.ts';
import { DomainLink } from '#ui/components/address-link.tsx';
import { IconButton } from '#ui/components/buttons.tsx';
import { ExpiryBadge, expiresSoon } from '#ui/components/columns.tsx';
import { saveFile } from '#ui/components/files.ts';
import { dialogTexts, ReasonDialog } from '#ui/components/form-dialog.tsx';
import { formatDate } from '#ui/components/format.tsx';
import { Surface } from '#ui/components/layout.tsx';
import { certificateLink, TextLink } from '#ui/components/links.tsx';
import type { Column } from '#ui/components/list-view.ts';
import { DataTable } from '#ui/components/lists.tsx';
import { QueryResult } from '#ui/components/query-result.tsx';
import { RowMenu } from '#ui/components/row-menu.tsx';
import { BodyText } from '#ui/components/text.tsx';
import { toastError } from '#ui/components/toast.tsx';
import { useAction } from '#ui/components/use-action.ts';

const TECHNOLOGIES = INPUTS.domainKeys.renew.technology;
type Technology = (typeof TECHNOLOGIES)[number];
type PendingAction = { readonly domain: string; readonly action: Technology | 'retire' };

/** The company key has an empty domain. */
type DomainRow = DomainKeyList['domains'][number];

export function DomainKeysCard() {
  const { t } = useTranslation();
  const canEdit = useCan()('domainKeys.renew');
  const [pending, setPending] = useState<PendingAction | null>(null);
  const query = useQuery(trpc.domainKeys.list.queryOptions());
  const confirm = async (reason: string): Promise<void> => {
    const { domain = '', action = 'retire' } = pending ?? {};
    if (action === 'retire') await api.domainKeys.retire.mutate({ domain, reason });
    else await api.domainKeys.renew.mutate({ domain, technology: action, reason });
  };
  const { company = null, domains = [] } = query.data ?? {};
  const topic = pending?.action === 'retire' ? 'retire' : 'renew';
  return (
    <Surface title={t('domainKeys.title')} flush>
      <BodyText px="md" pb="sm">
        {t('domainKeys.text')}
      </BodyText>
      <QueryResult query={query}>
        {() => (
          <DataTable<DomainRow>
            bare
            name={t('domainKeys.title')}
            rows={company ? [...domains, { domain: '', keys: [company] }] : domains}
            columns={domainKeyColumns(t)}
            rowKey={(row) => row.domain}
            rowActions={({ domain, keys }) =>
              canEdit &&
              domain !== '' && (
                <DomainMenu
                  domain={domain}
                  keys={keys}
                  onAction={(action) => setPending({ domain, action })}
                />
              )
            }
          />
        )}
      </QueryResult>
      <ReasonDialog
        needsReason={pending?.action === 'retire'}
        opened={pending !== null}
        {...dialogTexts(t, `domainKeys.${topic}`, { domain: pending?.domain })}
        dangerous={topic === 'retire'}
        onClose={() => setPending(null)}
        onConfirm={confirm}
        invalidates={[trpc.domainKeys]}
      />
    </Surface>
  );
}

function domainKeyColumns(t: TFunction): Column<DomainRow>[] {
  const ownerLabel = ({ domain }: DomainRow): string => domain || t('domainKeys.company');
  const keysColumn = (technology: Technology): Column<DomainRow> => ({
    label: t(`technology.${technology}`),
    isTime: true,
    value: ({ keys }) => keys.find((key) => key.technology === technology)?.endsAtMs ?? null,
    render: (row) => <KeysCell row={row} owner={ownerLabel(row)} technology={technology} />,
  });
  return [
    {
      label: t('list.domain'),
      value: ownerLabel,
      render: (row) => (row.domain === '' ? ownerLabel(row) : <DomainLink domain={row.domain} />),
    },
    ...TECHNOLOGIES.map(keysColumn),
  ];
}

interface DomainMenuProps extends Pick<DomainRow, 'domain' | 'keys'> {
  onAction(action: PendingAction['action']): void;
}

function DomainMenu({ domain, keys, onAction }: DomainMenuProps) {
  const { t } = useTranslation();
  const getLabel = (action: PendingAction['action']): string => {
    if (action === 'retire') return t('domainKeys.retire.action');
    const hasKey = keys.some(({ technology }) => technology === action);
    return t(hasKey ? 'domainKeys.anew' : 'domainKeys.make', { technology: t(`technology.${action}`) });
  };
  return (
    <RowMenu<PendingAction['action']>
      label={t('domainKeys.actionsFor', { domain })}
      items={[
        ...TECHNOLOGIES.map((action) => ({ action, icon: IconKey, visible: true })),
        { action: 'retire', icon: IconKeyOff, dangerous: true, visible: keys.length > 0 },
      ]}
      getLabel={getLabel}
      onAction={onAction}
    />
  );
}

function KeysCell({ row, owner, technology }: { row: DomainRow; owner: string; technology: Technology }) {
  const { t } = useTranslation();
  const format = technology === 'smime' ? 'pem' : 'openpgp-armored';
  const download = useAction((id: string) =>
    api.certificates.export.query({ id, format }).then(saveFile, toastError),
  );
  const keys = [...row.keys, ...(row.assigned ?? [])].filter((key) => key.technology === technology);
  if (keys.length === 0) return '–';
  return keys.map((key) => (
    <Group key={key.id} gap="0 0.5rem">
      {!row.keys.includes(key) && <span>{t('domainKeys.assigned')}</span>}
      <TextLink {...certificateLink(key.id)}>
        {key.endsAtMs === null
          ? t('certificates.noEnd')
          : t('certificates.until', { day: formatDate(key.endsAtMs) })}
      </TextLink>
      {key.endsAtMs !== null && expiresSoon(key.endsAtMs) && <ExpiryBadge atMs={key.endsAtMs} />}
      <IconButton
        icon={IconDownload}
        label={t('domainKeys.downloadOf', { technology: t(`technology.${technology}`), owner })}
        title={t('domainKeys.download')}
        onClick={() => download.mutate(key.id)}
      />
    </Group>
  ));
}
