using System.Security.Cryptography.X509Certificates;
using Amazon.Runtime;
using Eos.Kernel;

namespace Eos.Cli.Sync;

/// <summary>
/// Creates HTTP clients that give up on a silent S3 server. The SDK's own timeout ends with the response's headers, so
/// it would wait for ever within a listing, an error or an object.
/// </summary>
/// <param name="timeout">The limit for the headers, and for each pause within the body.</param>
internal sealed class S3HttpClientFactory(TimeSpan timeout) : HttpClientFactory
{
    /// <summary>Whether the server is this instance, which is reached without a proxy.</summary>
    public bool IsOwn { get; init; }

    /// <summary>A certificate authority to trust besides those of the system, or null.</summary>
    public X509Certificate2? Authority { get; init; }

    public override HttpClient CreateHttpClient(IClientConfig clientConfig)
    {
        var sockets = DirectHttp.Handler(timeout).Trusting(Authority);
        sockets.UseProxy = !IsOwn;
        var handler = new BodyTimeoutHandler(sockets, timeout);
        return new HttpClient(handler) { Timeout = timeout };
    }

    private sealed class BodyTimeoutHandler(HttpMessageHandler inner, TimeSpan timeout) : DelegatingHandler(inner)
    {
        protected override async Task<HttpResponseMessage> SendAsync(
            HttpRequestMessage request,
            CancellationToken cancellationToken
        )
        {
            var response = await base.SendAsync(request, cancellationToken);
            ResponseHeaders.Record(response);
            var received = response.Content;
            var body = await received.ReadAsStreamAsync(cancellationToken);
            response.Content = new StreamContent(new IdleTimeoutStream(body, timeout));
            foreach (var (name, values) in received.Headers.NonValidated)
                response.Content.Headers.TryAddWithoutValidation(name, values);
            return response;
        }
    }

    private sealed class IdleTimeoutStream(Stream body, TimeSpan timeout) : ForwardStream
    {
        /// <summary>The SDK parses XML synchronously, and only an asynchronous read can be cancelled.</summary>
        public override int Read(byte[] buffer, int offset, int count) =>
            ReadAsync(buffer, offset, count, CancellationToken.None).GetAwaiter().GetResult();

        public override Task<int> ReadAsync(
            byte[] buffer,
            int offset,
            int count,
            CancellationToken cancellationToken
        ) => ReadAsync(buffer.AsMemory(offset, count), cancellationToken).AsTask();

        public override async ValueTask<int> ReadAsync(
            Memory<byte> buffer,
            CancellationToken cancellationToken = default
        )
        {
            using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
            limit.CancelAfter(timeout);
            try
            {
                return await body.ReadAsync(buffer, limit.Token).ConfigureAwait(false);
            }
            catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
            {
                throw new IOException($"the server sent no data for {timeout.TotalSeconds:0} s");
            }
        }

        protected override void Dispose(bool disposing)
        {
            if (disposing)
                body.Dispose();
            base.Dispose(disposing);
        }
    }
}
