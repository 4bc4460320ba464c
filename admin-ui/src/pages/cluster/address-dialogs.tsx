/** Dialogs that change the service address, and the keepalived configuration for a gateway that does not run it. */

import { useQuery } from '@tanstack/react-query';
import type { ReactNode } from 'react';
import { useTranslation } from 'react-i18next';
import { api } from '#ui/api/client.ts';
import { CLUSTER_QUERIES } from '#ui/api/queries.ts';
import { trpc } from '#ui/api/query-client.ts';
import type { ServiceAddressStatus } from '#ui/api/types.ts';
import { ActionButton } from '#ui/components/buttons.tsx';
import { Dialog } from '#ui/components/dialog.tsx';
import { NumberField, TextField } from '#ui/components/fields.tsx';
import { dialogTexts, ReasonDialog } from '#ui/components/form-dialog.tsx';
import { Notice } from '#ui/components/notice.tsx';
import { QueryResult } from '#ui/components/query-result.tsx';
import { BodyText } from '#ui/components/text.tsx';
import { useAction } from '#ui/components/use-action.ts';
import { splitList, useForm } from '#ui/components/use-form.ts';
import { useTrackSettingsChange } from '#ui/pages/system/settings/use-settings.ts';
import { StepList } from './operation-progress.tsx';

const PRIORITY_MAX = 200;

type Request = Parameters<typeof api.serviceAddress.check.mutate>[0];
type State = NonNullable<ServiceAddressStatus['gateways'][number]['state']>;

interface ChangeProps {
  onClose(): void;
  onChanged(): void;
}

interface CheckAndSaveProps extends ChangeProps {
  readonly texts: ReturnType<typeof dialogTexts>;
  readonly request: Request;
  readonly children: ReactNode;
}

/** Allows saving only after the change has been checked on all gateways. */
function CheckAndSaveDialog({ texts, request, children, onClose, onChanged }: CheckAndSaveProps) {
  const { t } = useTranslation();
  const trackChange = useTrackSettingsChange();
  const key = JSON.stringify(request);
  const check = useAction(async () => ({ key, warnings: await api.serviceAddress.check.mutate(request) }));
  const warnings = check.data?.key === key ? check.data.warnings : null;
  return (
    <ReasonDialog
      needsReason={false}
      {...texts}
      blocked={warnings === null}
      onClose={onClose}
      onConfirm={(reason) =>
        api.serviceAddress.set
          .mutate({ ...request, reason })
          .then(trackChange)
          .then(onChanged)
      }
      invalidates={CLUSTER_QUERIES}
    >
      {children}
      <ActionButton action={check}>{t('serviceAddress.check')}</ActionButton>
      {warnings?.length === 0 && <Notice tone="calm">{t('serviceAddress.fine')}</Notice>}
      {warnings && warnings.length > 0 && (
        <Notice tone="warn">
          <StepList
            steps={warnings.map((warning) => t(`serviceAddress.warning.${warning.code}`, { ...warning }))}
          />
        </Notice>
      )}
    </ReasonDialog>
  );
}

export function AddressDialog({ status, ...props }: ChangeProps & { status: ServiceAddressStatus }) {
  const { t } = useTranslation();
  const form = useForm({
    name: status.name ?? '',
    addresses: status.addresses.join(', '),
    routerId: String(status.routerId ?? ''),
  });
  const { name, addresses, routerId } = form.values;
  const request = {
    name: name.trim() || null,
    addresses: splitList(addresses),
    routerId: routerId.trim() === '' ? null : Number(routerId) || 0,
  };
  const fieldProps = (field: string) => ({
    label: t(`serviceAddress.field.${field}`),
    description: t(`serviceAddress.help.${field}`),
    autoComplete: 'off',
  });
  return (
    <CheckAndSaveDialog texts={dialogTexts(t, 'serviceAddress.set')} request={request} {...props}>
      <TextField {...fieldProps('name')} {...form.field('name')} data-autofocus />
      <TextField {...fieldProps('addresses')} {...form.field('addresses')} />
      <TextField {...fieldProps('routerId')} {...form.field('routerId')} inputMode="numeric" />
    </CheckAndSaveDialog>
  );
}

export function GatewayAddressDialog({
  gateway,
  state,
  ...props
}: ChangeProps & { gateway: string; state: State }) {
  const { t } = useTranslation();
  const form = useForm({ device: state.namedInterface ?? '', priority: state.priority });
  const request = { gateway, interface: form.values.device.trim() || null, priority: form.values.priority };
  return (
    <CheckAndSaveDialog
      texts={dialogTexts(t, 'serviceAddress.gateway', { name: gateway })}
      request={request}
      {...props}
    >
      <TextField
        label={t('serviceAddress.field.interface')}
        description={t('serviceAddress.help.interface')}
        autoComplete="off"
        {...form.field('device')}
        data-autofocus
      />
      <NumberField
        label={t('serviceAddress.field.priority')}
        description={t('serviceAddress.help.priority')}
        min={1}
        max={PRIORITY_MAX}
        {...form.field('priority')}
      />
    </CheckAndSaveDialog>
  );
}

export function RemoveAddressDialog({ onClose, onChanged }: ChangeProps) {
  const { t } = useTranslation();
  const trackChange = useTrackSettingsChange();
  return (
    <ReasonDialog
      needsReason={false}
      {...dialogTexts(t, 'serviceAddress.remove')}
      onClose={onClose}
      onConfirm={(reason) => api.serviceAddress.remove.mutate({ reason }).then(trackChange).then(onChanged)}
      invalidates={CLUSTER_QUERIES}
    />
  );
}

export function KeepalivedDialog({ onClose }: { onClose(): void }) {
  const { t } = useTranslation();
  const query = useQuery(trpc.serviceAddress.keepalived.queryOptions());
  return (
    <Dialog opened title={t('serviceAddress.keepalived.title')} onClose={onClose}>
      <BodyText>{t('serviceAddress.keepalived.text')}</BodyText>
      <QueryResult query={query}>{({ config }) => <pre className="sg-source">{config}</pre>}</QueryResult>
    </Dialog>
  );
}
