/** A step-by-step guide for connecting a cloud mail server, with a test for each step. Mail flow switches over only at the end. */

import { Button, Group, Stack } from '@mantine/core';
import { useQuery } from '@tanstack/react-query';
import { getRouteApi, Navigate, useNavigate } from '@tanstack/react-router';
import { useState } from 'react';
import { useTranslation } from 'react-i18next';
import { api } from '#ui/api/client.ts';
import { CLOUD_QUERIES } from '#ui/api/queries.ts';
import { trpc } from '#ui/api/query-client.ts';
import type { CloudServerRow } from '#ui/api/types.ts';
import { useCan } from '#ui/auth/use-session.ts';
import { SecondaryButton } from '#ui/components/buttons.tsx';
import { ReasonButton } from '#ui/components/form-dialog.tsx';
import { Card, PageHeader } from '#ui/components/layout.tsx';
import { TextLink } from '#ui/components/links.tsx';
import { QueryResult } from '#ui/components/query-result.tsx';
import { BodyText } from '#ui/components/text.tsx';
import { CertificateStep } from './certificate-step.tsx';
import { CloudDialog } from './cloud-dialog.tsx';
import { Commands, ScriptButton, type StepProps } from './cloud-step.tsx';
import { BounceStep, InboundTestStep, OutboundTestStep } from './mail-flow-steps.tsx';
import { ExchangeStep, GoogleStep } from './provider-steps.tsx';
import { SecretsCard } from './secrets-card.tsx';
import { ReturnStep, StartStep } from './switch-steps.tsx';

const ACME_POLL_MS = 3000; // An order takes seconds.

const route = getRouteApi('/mail-flow/cloud/$name');

export function CloudServerPage() {
  const { t } = useTranslation();
  const can = useCan();
  const { name } = route.useParams();
  const [editing, setEditing] = useState(false);
  const query = useQuery({
    ...trpc.cloud.list.queryOptions(),
    refetchInterval: ({ state }) => state.data?.some((row) => row.name === name && row.acme) && ACME_POLL_MS,
  });
  const server = query.data?.find((row) => row.name === name);
  if (query.data && !server) return <Navigate to="/mail-flow/cloud" replace />;
  return (
    <>
      <PageHeader
        title={name}
        lead={<TextLink to="/mail-flow/cloud">← {t('cloud.title')}</TextLink>}
        actions={
          server &&
          can('cloud.change') && (
            <SecondaryButton onClick={() => setEditing(true)}>{t('cloud.change')}</SecondaryButton>
          )
        }
      />
      <QueryResult query={query}>{() => server && <Steps server={server} />}</QueryResult>
      {editing && server && (
        <CloudDialog server={server} onClose={() => setEditing(false)} onDone={() => setEditing(false)} />
      )}
    </>
  );
}

function Steps({ server }: { server: CloudServerRow }) {
  const { name } = server;
  const query = useQuery(
    trpc.cloudGuide.get.queryOptions({ name }, { refetchInterval: server.acme ? ACME_POLL_MS : false }),
  );
  return (
    <QueryResult query={query}>
      {(guide) => {
        const isExchange = guide.kind === 'exchange-online';
        const stepProps = { server, guide };
        const steps = [
          ...(isExchange ? [CertificateStep, ExchangeStep] : [GoogleStep]),
          OutboundTestStep,
          BounceStep,
          ReturnStep,
          InboundTestStep,
          StartStep,
        ];
        return (
          <Stack gap="md">
            {steps.map((Step, index) => (
              // biome-ignore lint/suspicious/noArrayIndexKey: the steps never change order.
              <Step key={index} number={index + 1} {...stepProps} />
            ))}
            <SecretsCard server={server} />
            <DisconnectCard {...stepProps} />
          </Stack>
        );
      }}
    </QueryResult>
  );
}

/** Undoes the setup, first at the provider and then on the gateway. */
function DisconnectCard({ server: { name, settings }, guide }: Omit<StepProps, 'number'>) {
  const { t } = useTranslation();
  const can = useCan();
  const navigate = useNavigate();
  const isExchange = settings.kind === 'exchange-online';
  const scriptPath = `.\\sealgate-${name}-undo.ps1`;
  if (!can('cloud.remove')) return null;
  return (
    <Card title={t('cloud.end.title')} align="flex-start">
      <BodyText>{t(`cloud.end.${settings.kind}`)}</BodyText>
      {isExchange && <Commands lines={[scriptPath, `${scriptPath} -Finish`]} />}
      <Group gap="sm">
        {isExchange && <ScriptButton name={name} script="undo" disabled={guide.certificateName === null} />}
        <ReasonButton
          button={<Button color="red.9">{t('cloud.end.remove')}</Button>}
          title={t('cloud.end.remove')}
          explanation={t('cloud.end.removeText')}
          dangerous
          onConfirm={(reason) => api.cloud.remove.mutate({ name, reason })}
          invalidates={CLOUD_QUERIES}
          onDone={() => void navigate({ to: '/mail-flow/cloud' })}
        />
      </Group>
    </Card>
  );
}
