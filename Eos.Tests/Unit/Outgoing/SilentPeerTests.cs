using System.Diagnostics;
using Eos.Tests.Support;
using Xunit.Abstractions;
using static Eos.Tests.Unit.Outgoing.OutgoingCalls;
using static Eos.Tests.Unit.Outgoing.Stage;
using Script = System.Func<System.IO.Stream, System.Threading.CancellationToken, System.Threading.Tasks.Task>;

namespace Eos.Tests.Unit.Outgoing;

/// <summary>Tests that connections to other systems end if the peer goes silent, but not if it is slow.</summary>
/// <remarks>The trace exporters would see the spans of other tests.</remarks>
[Collection(AloneCollection.Name)]
public sealed class SilentPeerTests(ITestOutputHelper output)
{
    /// <summary>A call that ends sooner has failed for another reason than the silence.</summary>
    private static readonly TimeSpan MinWait = OutgoingCalls.Timeout * 0.8;

    private static readonly Stage[] HttpStages = [Connect, TlsHandshake, Headers, Body, ErrorBody];
    private static readonly Stage[] LineStages = [Connect, Sending, Headers, Body];

    private static readonly Stage[] WebhookStages = [Connect, TlsHandshake, Sending, Headers];

    /// <summary>A stage is left out if a call does not wait in it, such as a body that it does not read.</summary>
    private static readonly Kind[] Kinds =
    [
        new("token issuer", FetchIssuerKeysAsync, PeerScripts.Http, [Connect, TlsHandshake, Headers, Body]),
        new("single sign-on", SignOnAsync, PeerScripts.Http, HttpStages),
        new("eos login", LogInAsync, PeerScripts.Http, HttpStages),
        new("join", JoinAsync, PeerScripts.Http, [Connect, Headers, Body, ErrorBody]),
        new("trace export", ExportTraceAsync, PeerScripts.Http, [Connect, TlsHandshake, Headers])
        {
            ReportsErrors = false,
        },
        new("bucket webhook", NotifyBucketWebhookAsync, PeerScripts.Http, WebhookStages),
        new("workflow webhook", (url, stage) => NotifyAsync("http", url, stage), PeerScripts.Http, WebhookStages),
        new(
            "gRPC",
            (url, stage) => NotifyAsync("grpc", url, stage),
            stage => PeerScripts.Lines(stage, "\0\0"),
            LineStages
        ),
        new(
            "Redis",
            (url, stage) => NotifyAsync("redis", url, stage),
            stage => PeerScripts.Lines(stage, ":"),
            LineStages
        ),
        new(
            "STOMP",
            (url, stage) => NotifyAsync("activemq", url, stage),
            stage => PeerScripts.Lines(stage, "CONNECTED\n"),
            LineStages
        ),
        new("mail", MailAsync, PeerScripts.Smtp, [Connect, Headers, Body]),
        new("S3 listing", ListBucketAsync, PeerScripts.Http, HttpStages),
        new("S3 object", GetObjectAsync, PeerScripts.Http, HttpStages),
        new(
            "HTTP pull",
            (url, stage) => CopyOverHttpAsync("Source", url, stage),
            PeerScripts.Http,
            [Connect, TlsHandshake, Headers, Body]
        ),
        new("HTTP push", (url, stage) => CopyOverHttpAsync("Destination", url, stage), PeerScripts.Http, WebhookStages),
        new(
            "root:// pull",
            CopyOverRootAsync,
            PeerScripts.Root,
            [Connect, TlsHandshake, Headers, Body, EndlessWait, EndlessWaitResponse, EndlessEmptyChunks]
        ),
    ];

    /// <summary>All cells run at once, because some limits are fixed, at up to 30 s.</summary>
    [Fact]
    public async Task Every_connection_ends_at_every_stage_of_silence()
    {
        var problems = await Task.WhenAll(
            from kind in Kinds
            from stage in kind.Stages
            select Task.Run(() => FindProblemAsync(kind, stage))
        );

        var text = string.Join('\n', problems.OfType<string>());
        Assert.True(text.Length == 0, text);
    }

    [Fact]
    public async Task A_slow_transfer_may_take_longer_than_the_timeout()
    {
        const string listing = "<ListBucketResult><Name>bucket</Name></ListBucketResult>";
        var pause = OutgoingCalls.Timeout / 6;

        await Task.WhenAll(
            CallAsync(PeerScripts.SlowHttp(listing, pause), Body, ListBucketAsync),
            CallAsync(PeerScripts.SlowHttp(listing, pause), Body, GetObjectAsync),
            CallAsync(PeerScripts.SlowHttp(listing, pause), Body, (url, stage) =>
                CopyOverHttpAsync("Source", url, stage)
            ),
            CallAsync(PeerScripts.SlowRoot(pause), Body, CopyOverRootAsync)
        );
    }

    private static async Task CallAsync(Script? script, Stage stage, Func<Uri, Stage, Task> call)
    {
        await using var peer = new ScriptedPeer(script);
        var url = new Uri($"{(stage == TlsHandshake ? "https" : "http")}://127.0.0.1:{peer.Port}/");
        await Task.Run(() => call(url, stage)).WaitAsync(Eventually.Timeout);
    }

    private async Task<string?> FindProblemAsync(Kind kind, Stage stage)
    {
        var watch = Stopwatch.StartNew();
        var failure = await Record.ExceptionAsync(() => CallAsync(kind.Peer(stage), stage, kind.Call));
        var outcome =
            $"{kind.Name}, {stage}: {watch.Elapsed.TotalSeconds:0.0} s, {failure?.GetType().Name} {failure?.Message}";
        output.WriteLine(outcome);

        var hasTimedOut = watch.Elapsed >= MinWait && watch.Elapsed < Eventually.Timeout;
        return hasTimedOut && (failure is not null) == kind.ReportsErrors ? null : outcome;
    }

    private sealed record Kind(string Name, Func<Uri, Stage, Task> Call, Func<Stage, Script?> Peer, Stage[] Stages)
    {
        public bool ReportsErrors { get; init; } = true;
    }
}
