using System.Net.Security;
using Akka.Configuration;
using Eos.Host.Callers;
using Eos.Kernel;
using Eos.Remoting;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.AspNetCore.Server.Kestrel.Https;

namespace Eos.Host.Http;

/// <summary>
/// Provides TLS on data ports. Nodes and the CLI get the cluster key's certificate, other clients the node's. Plain
/// HTTP is still accepted on the same port, for local clients, <c>/health</c> and <c>/metrics</c>.
/// </summary>
internal sealed class ContentsTls
{
    private readonly KeyRing _ring;
    private readonly ServerCertificate? _certificate;
    private readonly TimeSpan _timeout;

    /// <exception cref="ConfigurationException">The node has no cluster key.</exception>
    public ContentsTls(HttpSettings settings, KeyRing? ring, ServerCertificate? certificate)
    {
        _ring = ring ?? throw new ConfigurationException($"eos.http.encrypt-contents needs {KeyFile.ClientKey}");
        _certificate = certificate;
        _timeout = settings.ClientTimeout;
    }

    /// <summary>Enables TLS on the port for connections that start with a TLS handshake.</summary>
    public void AddTo(ListenOptions listen)
    {
        ConnectionDelegate? plain = null;
        listen.Use(secure => connection => ChooseAsync(connection, secure, plain!));
        listen.UseHttps(
            new TlsHandshakeCallbackOptions
            {
                OnConnection = hello => ValueTask.FromResult(OptionsFor(hello.ClientHelloInfo.ServerName ?? "")),
            }
        );
        listen.Use(next => plain = next);
    }

    private async Task ChooseAsync(ConnectionContext connection, ConnectionDelegate secure, ConnectionDelegate plain)
    {
        bool isSecure;
        using (var limit = new CancellationTokenSource(_timeout))
        {
            try
            {
                isSecure = await TlsRecords.StartsWithHandshakeAsync(connection.Transport.Input, limit.Token);
            }
            catch (Exception e) when (e is OperationCanceledException or IOException)
            {
                return; // The client sent nothing or has disconnected.
            }
        }
        await (isSecure ? secure : plain)(connection);
    }

    private SslServerAuthenticationOptions OptionsFor(string wanted)
    {
        var (hint, name) = KeyPins.SplitHint(wanted);
        if (name != PinnedTls.ServerName && _certificate is not null)
            return _certificate.OptionsFor(wanted);
        return new SslServerAuthenticationOptions
        {
            EnabledSslProtocols = ServerCertificate.Protocols,
            ServerCertificateContext = _ring.Keys.Choose(hint).Certificate,
        };
    }
}
