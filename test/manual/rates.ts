/** Formats a measured share with its 95 % Wilson interval. */

/** The quantile of the normal distribution for a two-sided 95 % interval. */
const Z = 1.96;

function wilsonInterval(matched: number, total: number): [number, number] {
  const centre = matched + Z ** 2 / 2;
  const margin = Z * Math.sqrt((matched * (total - matched)) / total + Z ** 2 / 4);
  const divisor = total + Z ** 2;
  return [Math.max(0, centre - margin) / divisor, (centre + margin) / divisor];
}

const formatPercent = (share: number): string => (100 * share).toFixed(2);

export function formatRate(matched: number, total: number): string {
  const interval = wilsonInterval(matched, total).map(formatPercent).join('–');
  return `${matched}/${total}\t${formatPercent(matched / total)} %\t(${interval})`;
}
