/** Serves the demo of the web UI over plain HTTP. The address is fixed, so that other machines can never reach it. */
import type { AddressInfo } from 'node:net';
import type { WebUiRequest, WebUiResponse } from '../../web/http-messages.ts';
import { readRequestBody, respondToRequest } from './web-server.ts';

/** Listens on a free port of 127.0.0.1. */
export async function startLoopbackServer(
  handleRequest: (request: WebUiRequest) => Promise<WebUiResponse>,
  onUnexpectedError: (error: unknown) => void,
): Promise<{ readonly url: string; close(): Promise<void> }> {
  const { createServer } = await import('node:http');
  const server = createServer((request, response) => {
    readRequestBody(request)
      .then(async (body) => {
        if (body === 'too-long') response.writeHead(413, { connection: 'close' }).end();
        else if (body !== 'aborted') await respondToRequest(request, body.text, response, handleRequest);
      })
      .catch((error: unknown) => {
        onUnexpectedError(error);
        response.destroy();
      });
  });
  await new Promise<void>((resolve, reject) => server.once('error', reject).listen(0, '127.0.0.1', resolve));
  const { address, port } = server.address() as AddressInfo;
  return {
    url: `http://${address}:${port}`,
    close: () => {
      server.closeAllConnections();
      return new Promise((resolve) => server.close(() => resolve()));
    },
  };
}
