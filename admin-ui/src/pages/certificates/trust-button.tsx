/** Trusts or distrusts a CA, after showing its fingerprint and asking for a reason. */
import { Text } from '@mantine/core';
import { useTranslation } from 'react-i18next';
import { RowButton } from '../../components/buttons.tsx';
import { dialogTexts, ReasonButton } from '../../components/form-dialog.tsx';
import { formatFingerprint, shortName } from './certificate-text.ts';

type Trust = 'trusted' | 'distrusted';

interface TrustButtonProps {
  readonly id: string;
  readonly name: string;
  readonly trust: Trust;
  readonly procedure: { mutate(input: { id: string; trust: Trust; reason: string }): Promise<unknown> };
}

export function TrustButton({ id, name, trust, procedure }: TrustButtonProps) {
  const { t } = useTranslation();
  const topic = trust === 'trusted' ? 'undecided.trusted' : 'trustedCas.distrust';
  return (
    <ReasonButton
      button={<RowButton>{t(`${topic}.action`)}</RowButton>}
      {...dialogTexts(t, topic, { name: shortName(name) })}
      onConfirm={(reason) => procedure.mutate({ id, trust, reason })}
      success={t(`${topic}.done`)}
      invalidates={[['certificates']]}
    >
      <Fingerprint id={id} />
    </ReasonButton>
  );
}

/** Shown in groups, so that it can be read out over the telephone. */
export function Fingerprint({ id }: { id: string }) {
  return (
    <Text size="xs" className="sg-long">
      SHA-256 <code>{formatFingerprint(id.replace('smime/', ''))}</code>
    </Text>
  );
}
