/** Renders QR codes locally, so that no external service sees their content. */

/** Returns a `data:` URL. The library is loaded on first use. */
export async function renderQrCode(text: string): Promise<string> {
  const [{ generate }, { toSvgSource }] = await Promise.all([
    import('lean-qr'),
    import('lean-qr/extras/svg'),
  ]);
  const svg = toSvgSource(generate(text), { on: 'black', off: 'white', padX: 4, padY: 4 });
  return `data:image/svg+xml;base64,${Buffer.from(svg).toString('base64')}`;
}
