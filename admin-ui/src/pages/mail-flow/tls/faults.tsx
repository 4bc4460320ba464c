/** What went wrong with TLS, in words, each with its server and how often. */
import { useTranslation } from 'react-i18next';
import type { TlsResults } from '../../../api/types.ts';
import { LongText } from '../../../components/text.tsx';

export function Faults({ faults }: Pick<TlsResults, 'faults'>) {
  const { t, i18n } = useTranslation();
  const number = new Intl.NumberFormat(i18n.language);
  return faults.map(({ type, host, code, sessions }) => (
    <LongText key={`${type} ${host} ${code}`}>
      {t(`tlsOut.fault.${type}`, { defaultValue: type })}
      {host !== '' && ` · ${host}`}
      {` · ${number.format(sessions)}×`}
    </LongText>
  ));
}
