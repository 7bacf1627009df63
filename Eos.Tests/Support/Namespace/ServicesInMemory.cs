using System.Collections.Immutable;
using System.Text;
using Eos.Instance;
using Eos.Kernel;
using Eos.Operations;
using Eos.Services;
using Eos.Views;
using static Eos.Gateway.GatewayProtocol;
using IndexChange = Eos.Kv.SystemProtocol.IndexChange;

namespace Eos.Tests.Support;

/// <summary>Runs services on an in-memory namespace, one operation or timer at a time, without delays.</summary>
internal sealed class ServicesInMemory : IJobHost
{
    private static readonly ServiceSettings Defaults = ServiceSettings.From(
        new Settings(Settings.Reference, "eos.services")
    );

    private readonly NamespaceInMemory _eos;
    private readonly List<ServiceRun> _runs = [];
    private readonly Queue<Action> _steps = new();

    public ServicesInMemory(NamespaceInMemory eos)
    {
        _eos = eos;
        Walk = new(this);
        Walk.Starting += pause => _runs.ForEach(run => run.JoinWalk(pause));
    }

    public ServiceContext CurrentContext => new(_eos.Facts.Places, _eos.Instance.State, [], Defaults);

    public Instant Now => _eos.Now;

    public HashSet<FileId> Claims { get; } = [];

    public SharedWalk Walk { get; }

    /// <summary>Reads a source to its end, outside of any service.</summary>
    public static List<SourceItem> ReadAll(NamespaceInMemory eos, FileSource source)
    {
        var items = new List<SourceItem>();
        for (byte[]? cursor = []; cursor is not null; )
        {
            if (source is FileSource.Walk { Target: var target })
            {
                HashSet<WalkTarget> targets = [target];
                var reader = new WalkReader(targets, WalkPosition.Parse(cursor), null, eos.Head(), eos.Facts);
                var page = Assert.IsType<WalkPage>(eos.Do(reader.RunAsync));
                items.AddRange(page.Items[target]);
                cursor = page.Next;
            }
            else
            {
                var page = Assert.IsType<SourcePage>(
                    eos.Do(new SourceReader(source, cursor, eos.Head(), eos.Facts).RunAsync)
                );
                items.AddRange(page.Items);
                cursor = page.Next;
            }
        }

        return items;
    }

    /// <summary>Adds a service, which resumes its stored passes, and begins those that are due.</summary>
    public ServicesInMemory Start(IService service)
    {
        var passes = _eos
            .Rows.Scan(ServiceRows.Passes, ServiceRows.Key(service.Name), default, 100)
            .Rows.ToDictionary(
                row => Encoding.UTF8.GetString(row.Key.Span).Split('/', 2)[1],
                ServiceRows.Decode<PassRecord>
            );
        _runs.Add(new(service, this, new(service.Name, "off"), passes));
        _runs[^1].Refresh();
        return this;
    }

    /// <summary>Begins the passes that are due, and runs until all have ended or the steps are used up.</summary>
    public void RunSteps(int max = int.MaxValue)
    {
        _runs.ForEach(run => run.Refresh());
        while (max-- > 0 && _steps.TryDequeue(out var step))
            step();
    }

    public OpId Run(IService service, string command, Func<JobStart, Operation> create, Action<IFinal> answered)
    {
        var head = _eos.HeadOfAnother();
        _steps.Enqueue(() => answered(_eos.Do(create(new(head, _eos.Facts, JobOptions.OfCommand)).RunAsync)));
        return head.Op;
    }

    public void After(TimeSpan pause, Action act) => _steps.Enqueue(act);

    public void Store(string index, byte[] key, byte[]? value) =>
        _eos.Rows.Apply(
            default,
            [new(index, key, value is null ? IndexChange.Delete : IndexChange.Set, value, 0)],
            mayBeMissing: true
        );

    public void Abandon(OpId op) { }

    public void StoreStatus(ServiceStatus status) { }

    public void Record(SourceItem item, ImmutableArray<Finding> findings) { }

    public void Revise(Func<InstanceState, Revision> revise) { }
}
