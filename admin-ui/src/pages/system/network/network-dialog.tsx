/** Applies a trial change to one interface, or to the host name, DNS and time servers. */

import { Checkbox, Textarea, TextInput } from '@mantine/core';
import { useState } from 'react';
import { useTranslation } from 'react-i18next';
import { api, isApiError } from '#ui/api/client.ts';
import { ReasonDialog } from '#ui/components/form-dialog.tsx';
import { formatDurationMs } from '#ui/components/format.tsx';
import { SelectField } from '#ui/components/select-field.tsx';
import { SECOND_MS } from '#ui/components/time-units.ts';
import { useForm } from '#ui/components/use-form.ts';

export type NetworkView = Awaited<ReturnType<typeof api.network.view.query>>;
export type LinkState = NetworkView['state']['interfaces'][number];
type Change = Parameters<typeof api.network.try.mutate>[0]['change'];

interface DialogProps {
  readonly state: NetworkView['state'];
  /** Null to edit the host name, DNS and time servers. */
  readonly link: LinkState | null;
  onClose(): void;
  onDone(): void;
}

const TRIAL_DURATIONS_SECONDS = [120, 300, 900, 1800];

const splitWords = (text: string): string[] => text.split(/[\s,]+/).filter(Boolean);

function toFormValues({ state, link }: DialogProps) {
  return {
    hostname: state.hostname,
    servers: state.dns.servers.join(', '),
    search: state.dns.search.join(', '),
    timeServers: state.timeServers.join(', '),
    addresses: link?.addresses.join(', ') ?? '',
    routes: link?.routes.map(({ to, via }) => `${to} via ${via}`).join('\n') ?? '',
    dhcp: link?.dhcp ?? false,
  };
}
type NetworkValues = ReturnType<typeof toFormValues>;

/** Includes only the changed settings, so that the rest is left untouched. */
function buildChange(form: NetworkValues, initial: NetworkValues, link: LinkState | null): Change {
  const differs = (...names: (keyof NetworkValues)[]): boolean =>
    names.some((name) => form[name] !== initial[name]);
  const routes = form.routes.split(/[\n,]/).flatMap((line) => {
    const [to, ...via] = splitWords(line).filter((word) => word !== 'via');
    return to === undefined ? [] : [{ to, via: via.join(' ') }];
  });
  return {
    ...(link &&
      differs('dhcp', 'addresses', 'routes') && {
        interfaces: [{ name: link.name, dhcp: form.dhcp, addresses: splitWords(form.addresses), routes }],
      }),
    ...(differs('hostname') && { hostname: form.hostname.trim() }),
    ...(differs('servers', 'search') && {
      dns: { servers: splitWords(form.servers), search: splitWords(form.search) },
    }),
    ...(differs('timeServers') && { timeServers: splitWords(form.timeServers) }),
  };
}

export function NetworkDialog(props: DialogProps) {
  const { t } = useTranslation();
  const { link, onClose, onDone } = props;
  const [initial] = useState(() => toFormValues(props));
  const form = useForm({ ...initial, seconds: 300 });
  const change = buildChange(form.values, initial, link);
  // The paths are those of the request, such as `change.interfaces.0.addresses.1`.
  const showError = (error: unknown): void => {
    const invalid = (isApiError(error) && error.data?.invalid) || [];
    const fieldName = (path: string) => path.split('.').find((segment) => segment in initial);
    form.check(Object.fromEntries(invalid.map(({ field: path, message }) => [fieldName(path), message])));
  };
  const field = (name: Exclude<keyof NetworkValues, 'dhcp'>) => ({
    label: t(`network.field.${name}`),
    description: t(`network.help.${name}`),
    ...form.field(name),
  });
  return (
    <ReasonDialog
      needsReason={false}
      title={link?.name ?? t('network.names')}
      explanation={t('network.tryText')}
      action={t('network.try')}
      form={{ reset: form.reset, showError }}
      blocked={Object.keys(change).length === 0}
      onConfirm={(reason) => api.network.try.mutate({ change, seconds: form.values.seconds, reason })}
      onClose={onClose}
      onDone={onDone}
    >
      {link ? (
        <>
          <TextInput {...field('addresses')} data-autofocus />
          <Textarea {...field('routes')} autosize minRows={2} />
          <Checkbox label={t('network.dhcp')} {...form.checkbox('dhcp')} />
        </>
      ) : (
        <>
          <TextInput {...field('hostname')} data-autofocus required />
          <TextInput {...field('servers')} />
          <TextInput {...field('search')} />
          <TextInput {...field('timeServers')} />
        </>
      )}
      <SelectField
        label={t('network.time')}
        {...form.parsed('seconds', Number)}
        data={TRIAL_DURATIONS_SECONDS.map((seconds) => ({
          value: String(seconds),
          label: formatDurationMs(seconds * SECOND_MS),
        }))}
      />
    </ReasonDialog>
  );
}
