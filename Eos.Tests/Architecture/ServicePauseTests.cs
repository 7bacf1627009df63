using System.Collections.Immutable;
using Eos.Instance;
using Eos.Kernel;
using Eos.Operations;
using Eos.Services;
using Eos.Tests.Support;
using Eos.Views;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Tests.Architecture;

/// <summary>Checks that the job runner pauses a service unless the service declares why it need not.</summary>
public sealed class ServicePauseTests : IJobHost
{
    private static readonly Dictionary<string, DeletionPause> Pauses = new()
    {
        ["start"] = new() { IsStarting = true },
        ["restore"] = new() { IsAfterRestore = true },
        ["waiting"] = new() { AwaitsOtherClocks = true },
        ["jump"] = new() { WrongClocks = [new("node1", "", 0, 0) { Jump = 99 }] },
        ["none"] = DeletionPause.None,
    };

    private readonly NamespaceInMemory _eos = new();
    private ServiceContext _context = null!;
    private int _operations;

    ServiceContext IJobHost.CurrentContext => _context;

    Instant IJobHost.Now => _eos.Now;

    HashSet<FileId> IJobHost.Claims { get; } = [];

    SharedWalk IJobHost.Walk => throw new NotSupportedException();

    [Fact]
    public void A_service_without_a_declaration_runs_during_no_pause() =>
        Assert.Equal(["none"], PausesThatRun(new NewService()));

    [Fact]
    public void A_cleanup_service_runs_while_only_the_clocks_are_in_doubt() =>
        Assert.Equal(["waiting", "jump", "none"], PausesThatRun(new CleanupService()));

    [Fact]
    public void An_exempt_service_runs_during_every_pause() =>
        Assert.Equal(Pauses.Keys, PausesThatRun(new ExemptService()));

    OpId IJobHost.Run(IService service, string command, Func<JobStart, Operation> create, Action<IFinal> answered)
    {
        _operations++;
        return default;
    }

    void IJobHost.Abandon(OpId op) { }

    void IJobHost.After(TimeSpan pause, Action act) { }

    void IJobHost.Store(string index, byte[] key, byte[]? value) { }

    void IJobHost.StoreStatus(ServiceStatus status) { }

    void IJobHost.Record(SourceItem item, ImmutableArray<Finding> findings) { }

    void IJobHost.Revise(Func<InstanceState, Revision> revise) { }

    private List<string> PausesThatRun(IService service) =>
        [.. Pauses.Where(pause => Runs(service, pause.Value)).Select(pause => pause.Key)];

    private bool Runs(IService service, DeletionPause pause)
    {
        var settings = ServiceSettings.From(new Settings(Settings.Reference, "eos.services"));
        _context = new(_eos.Facts.Places, _eos.Instance.State, [], settings) { DeletionPause = pause };
        _operations = 0;
        var run = new ServiceRun(service, this, new(service.Name, "off"), []);

        run.Refresh();

        Assert.Equal(_operations == 0, run.Status.State == "paused");
        return _operations > 0;
    }

    private class NewService : IService
    {
        public string Name => "new";

        public bool IsOn(ServiceContext facts) => true;

        public int MaxConcurrency(ServiceContext facts) => 1;

        public IEnumerable<Source> Sources(ServiceContext facts) =>
            [new("all", new FileSource.Once(), TimeSpan.FromSeconds(1), (_, _, _) => null)];
    }

    [Deletion(DeletionKind.Cleanup, "Ignores the age of files.")]
    private sealed class CleanupService : NewService;

    [Deletion(DeletionKind.Exempt, "Only reads files.")]
    private sealed class ExemptService : NewService;
}
