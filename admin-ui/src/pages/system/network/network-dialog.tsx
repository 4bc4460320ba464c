/** Applies a trial change to one interface, or to the host name, DNS and time servers. */
import { Checkbox, NativeSelect, Textarea, TextInput } from '@mantine/core';
import { useState } from 'react';
import { useTranslation } from 'react-i18next';
import { api } from '../../../api/client.ts';
import { ReasonDialog } from '../../../components/form-dialog.tsx';
import { formatDuration } from '../../../components/format.tsx';
import { useForm } from '../../../components/use-form.ts';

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

const SECONDS = [120, 300, 900, 1800];

const listOf = (text: string): string[] => text.split(/[\s,]+/).filter(Boolean);

function formOf({ state, link }: DialogProps) {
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
type NetworkValues = ReturnType<typeof formOf>;

/** Includes only the changed settings, so that the rest is left untouched. */
function changeOf(form: NetworkValues, before: NetworkValues, link: LinkState | null): Change {
  const differs = (...names: (keyof NetworkValues)[]): boolean =>
    names.some((name) => form[name] !== before[name]);
  const routes = form.routes.split(/[\n,]/).flatMap((line) => {
    const [to, ...via] = listOf(line).filter((word) => word !== 'via');
    return to === undefined ? [] : [{ to, via: via.join(' ') }];
  });
  return {
    ...(link &&
      differs('dhcp', 'addresses', 'routes') && {
        interfaces: [{ name: link.name, dhcp: form.dhcp, addresses: listOf(form.addresses), routes }],
      }),
    ...(differs('hostname') && { hostname: form.hostname.trim() }),
    ...(differs('servers', 'search') && {
      dns: { servers: listOf(form.servers), search: listOf(form.search) },
    }),
    ...(differs('timeServers') && { timeServers: listOf(form.timeServers) }),
  };
}

export function NetworkDialog(props: DialogProps) {
  const { t } = useTranslation();
  const { link, onClose, onDone } = props;
  const [before] = useState(() => formOf(props));
  const form = useForm({ ...before, seconds: 300 });
  const change = changeOf(form.values, before, link);
  const field = (name: Exclude<keyof NetworkValues, 'dhcp'>) => ({
    label: t(`network.field.${name}`),
    description: t(`network.help.${name}`),
    ...form.field(name),
  });
  return (
    <ReasonDialog
      title={link?.name ?? t('network.names')}
      explanation={t('network.tryText')}
      action={t('network.try')}
      blocked={Object.keys(change).length === 0}
      onConfirm={(reason) => api.network.try.mutate({ change, seconds: form.values.seconds, reason })}
      {...{ onClose, onDone }}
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
      <NativeSelect
        label={t('network.time')}
        {...form.parsed('seconds', Number)}
        data={SECONDS.map((one) => ({ value: String(one), label: formatDuration(one * 1e6) }))}
      />
    </ReasonDialog>
  );
}
