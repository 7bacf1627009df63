using System.Collections.Immutable;
using System.Net;
using System.Runtime.CompilerServices;
using Amazon.Runtime;
using Eos.Cli;
using Eos.Cli.Sync;
using Eos.Client;
using Eos.Host;
using Eos.Host.Authentication;
using Eos.Host.Http;
using Eos.Host.XRootD;
using Eos.Kernel;
using Eos.Tests.Support;
using Eos.Workflows;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging.Abstractions;
using static Eos.Gateway.GatewayProtocol;
using DataPorts = Eos.Tests.Support.DataPorts;

namespace Eos.Tests.Unit.Outgoing;

/// <summary>Makes each kind of outgoing connection as the product does. A call throws if it fails.</summary>
internal static class OutgoingCalls
{
    /// <summary>The timeout of the connections that have a setting for it.</summary>
    public static readonly TimeSpan Timeout = TimeSpan.FromSeconds(3);

    /// <summary>More than the buffers of a loopback connection hold.</summary>
    private const int LargeSize = 8 << 20;

    private static readonly ImmutableSortedDictionary<string, string> None = ImmutableSortedDictionary<
        string,
        string
    >.Empty;

    public static async Task FetchIssuerKeysAsync(Uri url, Stage _)
    {
        var issuer = url.GetLeftPart(UriPartial.Authority);
        var settings = GridSettings.From(new Settings(Settings.Reference, "eos.grid")) with
        {
            Issuers = [new(issuer, "/eos/d")],
        };
        using var tokens = new IssuerTokens(settings, (_, _, _, _) => false, SystemClock.Instance, NullLogger.Instance);
        var token = $"{MockIssuer.Part(new { alg = "RS256", kid = "k" })}.{MockIssuer.Part(new { iss = issuer })}.AA";
        await tokens.VerifyAsync(token, default);
    }

    public static async Task SignOnAsync(Uri url, Stage _)
    {
        var oidc = new OidcSettings($"{url}", "eos", "", []);
        using var provider = new SingleSignOn(DataPort.Settings with { Oidc = oidc }, NullLogger.Instance);
        await provider.StartDeviceAsync(default);
    }

    public static async Task LogInAsync(Uri url, Stage _)
    {
        using var client = new LoginClient(url, authority: null);
        await client.AskAsync(null, default);
    }

    public static Task JoinAsync(Uri url, Stage _) =>
        JoinClient.RequestJoinAsync(JoinToken.Create(url.Authority), new("here:1", [], "attempt"), default);

    public static Task NotifyBucketWebhookAsync(Uri url, Stage stage) =>
        WorkflowNotifier.SendAsync(new("http", $"{url}", 0, "") { Timeout = Timeout }, PayloadFor(stage), default);

    public static Task NotifyAsync(string protocol, Uri url, Stage stage)
    {
        var address = protocol == "http" ? $"{url}" : url.Host;
        var action = $"notify:{protocol}|{address}|{url.Port}|queue|{Timeout.TotalMilliseconds}";
        return RunWorkflowAsync(action, url, stage);
    }

    public static Task MailAsync(Uri url, Stage stage) => RunWorkflowAsync("mail:ann@example.org:text", url, stage);

    public static async Task ListBucketAsync(Uri url, Stage _)
    {
        var bucket = BucketAt(url);
        using var client = bucket.Client;
        await bucket.CallAsync("", () => client.ListObjectsV2Async(new() { BucketName = bucket.Name }), default);
    }

    public static async Task GetObjectAsync(Uri url, Stage _)
    {
        var bucket = BucketAt(url);
        using var client = bucket.Client;
        using var response = await bucket.CallAsync("key", () => client.GetObjectAsync(bucket.Name, "key"), default);
        await response.ResponseStream.CopyToAsync(Stream.Null);
    }

    /// <param name="header">The header that names the other server: Source or Destination.</param>
    public static async Task CopyOverHttpAsync(string header, Uri url, Stage stage)
    {
        await using var ports = await DataPorts.StartAsync(2);
        if (header == "Destination")
            await ports
                .Client()
                .PutAsync("/eos/f", new MemoryStream(new byte[stage == Stage.Sending ? LargeSize : 10]));

        using var markers = new MemoryStream();
        var http = new DefaultHttpContext { Response = { Body = markers } };
        http.Connection.LocalIpAddress = http.Connection.RemoteIpAddress = IPAddress.Loopback;
        http.Request.Headers[header] = $"{url}f";
        var limits = new CopySettings(2, TimeSpan.FromMilliseconds(100), Timeout, MinRate: 0, ChecksumTimeout: Timeout);
        var copies = new ThirdPartyCopies(
            DataPort.WithCopies("any") with
            {
                Copies = limits,
            },
            () => 0,
            SystemClock.Instance
        );
        await using var client = new EosClient(new CopyGateway(ports), Claim.Nobody);
        await copies.RunAsync(new NamespaceCall(http, client, "/eos/f", IsDav: false));
    }

    public static async Task CopyOverRootAsync(Uri url, Stage _)
    {
        var source = new SourceUrl(url.Host, url.Port, "/f", None, IsSecure: false);
        var sources = CopySourcePolicy.For(
            IPAddress.Loopback,
            new IPEndPoint(IPAddress.Loopback, 0),
            0,
            Eos.Instance.CopyNetworks.Any
        );
        using var connection = new SourceConnection(Timeout, default);
        await connection.OpenAsync(source, sources, new SourceAuthorities(""));
        var opened = await RemoteFile.OpenAsync(connection, source);
        await opened.File!.CopyAsync((_, _, _) => Task.FromResult<Eos.Transfers.TransferRefusal?>(null), default);
    }

    /// <summary>An exporter reports no errors, so this only shows how long it waits.</summary>
    public static Task ExportTraceAsync(Uri url, Stage _) =>
        Task.Factory.StartNew(
            () =>
            {
                using var export = (OpenTelemetry.Trace.TracerProvider)TraceExport.Start(new(url, 1), "node")!;
                using var spans = new System.Diagnostics.ActivitySource(Traces.Name);
                spans.StartActivity("test")!.Dispose();
                OpenTelemetry.Trace.TracerProviderExtensions.ForceFlush(export);
            },
            default,
            TaskCreationOptions.LongRunning,
            TaskScheduler.Default
        );

    private static S3Bucket BucketAt(Uri url) =>
        new(S3Profile.CreateClient($"{url}", "us-east-1", new AnonymousAWSCredentials(), Timeout), "bucket");

    private static string PayloadFor(Stage stage) => new('x', stage == Stage.Sending ? LargeSize : 10);

    private static async Task RunWorkflowAsync(string action, Uri url, Stage stage)
    {
        using var runner = new WorkflowRunner(new("", "", Timeout, 1, url.Authority, "eos@example.org"), "node");
        var cause = new WorkflowEvent(
            "closew",
            "default",
            WorkflowCaller.Unknown,
            "/eos/f",
            new(1),
            null,
            default,
            None
        )
        {
            Detail = PayloadFor(stage),
        };
        var outcome = await runner.RunAsync(new("id", action, cause, SystemClock.Instance.Now), default);
        if (outcome.Code != 0)
            throw new EosException((Errno)outcome.Code, outcome.Text);
    }

    /// <summary>Adds the requests of a third-party copy to those that the gateway of the data ports answers.</summary>
    private sealed class CopyGateway(DataPorts ports) : IGatewayLink
    {
        public TransferSettings Transfer => ports.Transfer;

        public async IAsyncEnumerable<IReply> AskAsync(
            IRequest request,
            [EnumeratorCancellation] CancellationToken cancel
        )
        {
            var op = request.Head.Op;
            var known = request is Stat stat ? new Inform(stat.Head, stat.Path) : request;
            await foreach (var reply in ports.AskAsync(known, cancel))
                yield return (request, reply) switch
                {
                    (Administer, _) => new Report(op, [AdminRecord.Empty.Add("uid", "7")], []),
                    (Stat, FileInformation file) => new Status(
                        op,
                        file.Path,
                        Eos.Operations.EntryListing.ToEntry("f", file.File)
                    ),
                    _ => reply,
                };
        }

        public ValueTask DisposeAsync() => ValueTask.CompletedTask;
    }
}
