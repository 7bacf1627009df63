using Akka.Configuration;
using Eos.Host.Resp;
using Eos.Kernel;

namespace Eos.Tests.Support;

/// <summary>A Redis endpoint in front of an in-memory group.</summary>
internal sealed class RespDouble : IAsyncDisposable
{
    private RespDouble(LocalGroup group, RespServer server, MovedClock clock)
    {
        Group = group;
        Server = server;
        Clock = clock;
    }

    public LocalGroup Group { get; }

    public RespServer Server { get; }

    public MovedClock Clock { get; }

    /// <param name="settings">HOCON settings within <c>eos.resp</c>.</param>
    public static async Task<RespDouble> StartAsync(string settings = "")
    {
        var group = new LocalGroup();
        var clock = new MovedClock();
        var server = await RespServer.StartAsync(SettingsOf(settings), group, clock, null, CancellationToken.None);
        group.Published = server.Publish;
        return new RespDouble(group, server, clock);
    }

    /// <param name="settings">HOCON settings within <c>eos.resp</c>.</param>
    public static RespSettings SettingsOf(string settings) =>
        RespSettings.From(
            new Eos.Kernel.Settings(
                ConfigurationFactory.ParseString(
                    $"eos.resp {{ bind = \"127.0.0.1\", port = 0, check-interval = 10ms\n{settings} }}"
                ),
                "eos.resp"
            )
        );

    public Task<RespClient> ConnectAsync() => RespClient.ConnectAsync(Server.Port);

    public async ValueTask DisposeAsync()
    {
        Group.Release();
        await Server.DisposeAsync();
        Group.Dispose();
    }

    /// <summary>The system clock plus an offset that the test sets.</summary>
    public sealed class MovedClock : IClock
    {
        public TimeSpan By { get; set; }

        public Instant Now => SystemClock.Instance.Now + By;
    }
}
