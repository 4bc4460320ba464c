/** What went wrong with TLS, in words, each with its server and how often. */
import { useTranslation } from 'react-i18next';
import type { TlsResults } from '../../../api/types.ts';
import { LongText } from '../../../components/text.tsx';
import { formatNumber } from '../../../components/time.tsx';

export function Faults({ faults }: Pick<TlsResults, 'faults'>) {
  const { t } = useTranslation();
  return faults.map(({ type, host, code, sessions }) => (
    <LongText key={`${type} ${host} ${code}`}>
      {t(`tlsOut.fault.${type}`, { defaultValue: type })}
      {host !== '' && ` · ${host}`}
      {` · ${formatNumber(sessions)}×`}
    </LongText>
  ));
}
