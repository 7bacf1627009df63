using System.Net;
using System.Net.Sockets;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Akka.Configuration;
using Eos.Api;
using Eos.Client;
using Eos.Kernel;

namespace Eos.Cli;

/// <summary>Opens the single connection that a CLI invocation uses.</summary>
internal static class Connection
{
    /// <summary>The environment variable with the sockets that may appear before the default one does.</summary>
    public const string AwaitedSocketsVariable = "EOS_AWAITED_SOCKETS";

    /// <summary>Preloads the client settings and message table in the background during argument parsing.</summary>
    public static void Preload() =>
        ThreadPool.UnsafeQueueUserWorkItem(
            _ =>
            {
                ClientSettings.From(new Settings(Settings.Reference, "eos.client"));
                GC.KeepAlive(ClientMessages.Table);
            },
            null
        );

    public static bool NamesNoInstance(GlobalOptions options) =>
        options is { Sockets.Count: 0, KeyFile: null, Endpoints: [GlobalOptions.DefaultEndpoint] };

    /// <summary>Returns the sockets of which the first to respond is used, or none if the node is known.</summary>
    public static string[] FindAwaitedSockets(GlobalOptions options) =>
        options is { Sockets: [GlobalOptions.DefaultSocket], AllowsNetworkFallback: true, KeyFile: null }
        && Environment.GetEnvironmentVariable(AwaitedSocketsVariable) is { Length: > 0 } others
            ? [.. others.Split(','), GlobalOptions.DefaultSocket]
            : [];

    /// <summary>Fails fast if no instance was specified and none listens on the default local endpoint.</summary>
    /// <exception cref="EosException">ENONET if no local instance is running.</exception>
    public static void RequireInstance(GlobalOptions options)
    {
        if (!NamesNoInstance(options))
            return;
        using var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        try
        {
            socket.Connect(IPEndPoint.Parse(GlobalOptions.DefaultEndpoint));
        }
        catch (SocketException)
        {
            throw new EosException(
                Errno.NoNetwork,
                "no instance is running on this machine; log in to one with 'eos login URL', start one with 'eos up', "
                    + "or specify one with --mgm or EOS_MGM_URL"
            );
        }
    }

    /// <param name="notices">Receives a message when a command waits for a gateway or is throttled.</param>
    public static EosClient Open(GlobalOptions options, Action<string> notices)
    {
        try
        {
            var link = GridLogins.ForGivenToken(options, notices)
                ?? GridLogins.AddDiscovered(CreateLink(options, notices), options, notices);
            return new EosClient(link, options.Claim, options.Timeout);
        }
        catch (Exception problem) when (problem is IOException or UnauthorizedAccessException)
        {
            throw Failure.FromLocal(options.KeyFile ?? "", problem);
        }
        catch (ConfigurationException problem)
        {
            throw new EosException(Errno.Invalid, problem.Message);
        }
    }

    private static GatewayLink CreateLink(GlobalOptions options, Action<string> notices)
    {
        if (options.Login is { } login)
            return HttpLink.ForLogin(options.Urls, login.ReadAuthority(), notices);
        if (options.Sockets.Count == 0 && options.Urls.Count > 0)
            return HttpLink.To(options.Urls, LoadCertificates(options), notices);
        if (options.Sockets.Count == 0)
            return ClusterLink.To(options.Endpoints, options.KeyFile, notices);
        if (FindAwaitedSockets(options) is [_, ..] awaited)
            return SocketLink.ToFirst(awaited, notices);
        var hasOther = options.AllowsNetworkFallback && options.KeyFile is not null;
        return SocketLink.To(options.Sockets, hasOther ? (options.Endpoints, options.KeyFile!) : null, notices);
    }

    /// <summary>Loads the user's certificate and key, followed by the other certificates in the same file.</summary>
    private static X509Certificate2Collection LoadCertificates(GlobalOptions options)
    {
        if (options.CertificateFiles is not var (file, key))
            return [];
        try
        {
            var all = new X509Certificate2Collection();
            all.ImportFromPemFile(file);
            return [X509Certificate2.CreateFromPemFile(file, key), .. all.Skip(1)];
        }
        catch (Exception e)
            when (e is IOException or UnauthorizedAccessException or CryptographicException or ArgumentException)
        {
            throw new EosException(
                Errno.Invalid,
                $"X509_USER_CERT and X509_USER_KEY must name a certificate and its key in PEM, "
                    + $"without a password: {ErrorText.Of(e)}"
            );
        }
    }
}
