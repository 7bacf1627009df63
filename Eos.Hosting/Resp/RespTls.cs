using System.ComponentModel;
using System.IO.Pipelines;
using System.Net.Security;
using System.Security.Authentication;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Akka.Configuration;
using Eos.Kernel;

namespace Eos.Host.Resp;

/// <summary>The TLS settings of the Redis endpoint (<c>eos.resp.ssl</c>), used if <c>enable-ssl</c> is on.</summary>
/// <param name="CertificatePath">
/// A PKCS#12 file with the certificate and its private key. Other certificates in the file are sent as the chain.
/// </param>
/// <param name="HandshakeTimeout">The time after which a client still in the handshake is disconnected.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record RespTlsSettings(string CertificatePath, string CertificatePassword, TimeSpan HandshakeTimeout)
{
    /// <exception cref="ConfigurationException">A value is out of range.</exception>
    public static RespTlsSettings From(Settings s) =>
        new(
            s.Text("certificate.path"),
            s.Text("certificate.password"),
            s.Duration("handshake-timeout", TimeSpan.FromMilliseconds(100))
        );
}

/// <summary>Establishes TLS on connections. Only the server presents a certificate; clients use the password.</summary>
internal sealed class RespTls
{
    private readonly Func<string, SslServerAuthenticationOptions> _optionsFor;
    private readonly TimeSpan _handshakeTimeout;

    /// <param name="optionsFor">Returns the options for the host name that a client asks for.</param>
    public RespTls(Func<string, SslServerAuthenticationOptions> optionsFor, TimeSpan handshakeTimeout)
    {
        _optionsFor = optionsFor;
        _handshakeTimeout = handshakeTimeout;
    }

    /// <exception cref="ConfigurationException">The certificate cannot be loaded.</exception>
    public RespTls(RespTlsSettings settings)
    {
        _handshakeTimeout = settings.HandshakeTimeout;
        if (settings.CertificatePath.Length == 0)
            throw new ConfigurationException("eos.resp.enable-ssl needs eos.resp.ssl.certificate.path");
        X509Certificate2Collection all;
        try
        {
            all = X509CertificateLoader.LoadPkcs12CollectionFromFile(
                settings.CertificatePath,
                settings.CertificatePassword
            );
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or CryptographicException)
        {
            throw new ConfigurationException(
                $"the certificate of eos.resp can't be read from {settings.CertificatePath}: "
                    + ErrorText.Of(e, settings.CertificatePath),
                e
            );
        }
        var own = all.FirstOrDefault(c => c.HasPrivateKey)
            ?? throw new ConfigurationException(
                $"{settings.CertificatePath} contains no certificate with a private key"
            );
        var options = new SslServerAuthenticationOptions
        {
            ServerCertificateContext = SslStreamCertificateContext.Create(own, all, offline: true),
            EnabledSslProtocols = SslProtocols.Tls12 | SslProtocols.Tls13,
        };
        _optionsFor = _ => options;
    }

    /// <summary>Performs the TLS handshake, and returns the encrypted connection.</summary>
    /// <exception cref="OperationCanceledException">The handshake timed out.</exception>
    /// <exception cref="AuthenticationException">The handshake failed.</exception>
    /// <exception cref="IOException">The connection failed.</exception>
    public async Task<RespTlsStream> OpenAsync(IDuplexPipe plain, CancellationToken cancel)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        limit.CancelAfter(_handshakeTimeout);
        var stream = new SslStream(new PipeStream(plain));
        await stream
            .AuthenticateAsServerAsync(
                (_, hello, _, _) => ValueTask.FromResult(_optionsFor(hello.ServerName ?? "")),
                null,
                limit.Token
            )
            .ConfigureAwait(false);
        return new RespTlsStream(stream, _handshakeTimeout);
    }
}

/// <summary>Exposes a TLS stream as a duplex pipe.</summary>
internal sealed class RespTlsStream(SslStream stream, TimeSpan shutdownTimeout) : IDuplexPipe
{
    public PipeReader Input { get; } =
        PipeReader.Create(stream, new StreamPipeReaderOptions(bufferSize: 16 << 10, leaveOpen: true));

    public PipeWriter Output { get; } =
        PipeWriter.Create(stream, new StreamPipeWriterOptions(minimumBufferSize: 16 << 10, leaveOpen: true));

    /// <summary>Sends TLS <c>close_notify</c>, so that the client can rule out a truncation attack.</summary>
    public Task EndAsync() => stream.ShutdownAsync().WaitAsync(shutdownTimeout);
}

/// <summary>Exposes a duplex pipe as a stream.</summary>
internal sealed class PipeStream(IDuplexPipe pipe) : ForwardStream
{
    private readonly Stream _input = pipe.Input.AsStream(leaveOpen: true);
    private readonly Stream _output = pipe.Output.AsStream(leaveOpen: true);

    public override bool CanWrite => true;

    public override ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default) =>
        _input.ReadAsync(buffer, cancellationToken);

    public override ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default) =>
        _output.WriteAsync(buffer, cancellationToken);

    public override Task FlushAsync(CancellationToken cancellationToken) => _output.FlushAsync(cancellationToken);
}
