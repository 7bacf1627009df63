using Akka.Actor;
using Akka.Configuration;
using Eos.Instance;
using Eos.Kernel;
using Eos.Services;
using Eos.Tests.Support;
using static Eos.Kv.SystemProtocol;
using Settings = Eos.Kernel.Settings;

namespace Eos.Tests.Cluster;

/// <summary>Tests clock jumps on a single node, both while it runs and while it is stopped.</summary>
public sealed class DeletionWatchTests : IClock, IInstanceBook, IAsyncLifetime
{
    private readonly Lock _lock = new();
    private ConfigurationTable _rows = ConfigurationTable.Empty;
    private volatile int _daysAhead;
    private ActorSystem _system = null!;

    public Instant Now => SystemClock.Instance.Now + TimeSpan.FromDays(_daysAhead);

    private DeletionPause Pause => DeletionGate.Of(_system).PauseAt(Now);

    public async Task InitializeAsync()
    {
        var config = ConfigurationFactory.ParseString("eos.services.tick = 20ms, akka.loglevel = OFF");
        _system = ActorSystem.Create("clock", config.WithFallback(Settings.Reference));
        DeletionGate.Of(_system).CloseForStart();
        var settings = InstanceSettings.From(new Settings(Settings.Reference, "eos.configuration"));
        var instance = _system.ActorOf(InstanceActor.Props(this, settings, this, ActorRefs.Nobody));
        _system.ActorOf(DeletionWatch.Props(new ServiceParts(_system, "host:1", ActorRefs.Nobody, instance, this)));
        await Eventually.True(() => Pause.Allows(DeletionKind.Cleanup) && !_rows.Rows.IsEmpty, "the clock is recorded");
    }

    public Task DisposeAsync() => _system.Terminate();

    [Fact]
    public async Task A_clock_jump_pauses_expiry_immediately_and_until_the_clock_is_set_back()
    {
        Assert.True(Pause.Allows(DeletionKind.Expiry));

        _daysAhead = 3;
        Assert.False(Pause.Allows(DeletionKind.Expiry));
        Assert.True(Pause.Allows(DeletionKind.Cleanup));
        await Eventually.True(() => DeletionRows.Clocks(_rows.Rows).Single().Value.Jump > 0, "the jump is recorded");

        _daysAhead = 0;
        await Eventually.True(() => Pause.Allows(DeletionKind.Expiry), "expiry continues");
    }

    [Fact]
    public async Task A_clock_jump_while_the_node_was_stopped_is_detected_at_startup()
    {
        await DisposeAsync();
        _daysAhead = 3;
        await InitializeAsync();

        var jump = Assert.Single(Pause.DescribeJumps()).Text.Split(' ');
        Assert.Equal((3, "forward"), (Math.Round(double.Parse(jump[^3], null) / 86_400), jump[^1]));
    }

    Task<IAnswer> IInstanceBook.ReadAsync(ReadConfiguration question, TimeSpan within) =>
        Task.FromResult<IAnswer>(_rows.Answer(question));

    Task<IAnswer> IInstanceBook.WriteAsync(SetConfiguration entry, TimeSpan within)
    {
        lock (_lock)
        {
            _rows = _rows.Apply(entry);
            return Task.FromResult<IAnswer>(new ConfigurationSet(_rows.Version));
        }
    }
}
