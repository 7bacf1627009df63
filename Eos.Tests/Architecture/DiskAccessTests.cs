using System.Reflection;
using System.Runtime.CompilerServices;
using Akka.Actor;
using Eos.Fst;

namespace Eos.Tests.Architecture;

/// <summary>Checks that no actor and no asynchronous method reaches a data disk except through its scheduler.</summary>
public sealed class DiskAccessTests
{
    private static readonly Type[] DiskInterfaces =
    [
        typeof(IVolume),
        typeof(IVolumeFile),
        typeof(IByteSource),
        typeof(IRowFile),
        typeof(IDisk),
        typeof(IUpload),
        typeof(IResumableUpload),
        typeof(IInterruptedUpload),
        typeof(IUpdate),
        typeof(IStoredBytes),
        typeof(IDraftStore),
        typeof(IDraftFile),
    ];

    /// <summary>The members of those interfaces that never wait for the disk.</summary>
    private static readonly string[] InMemory =
    [
        "get_Root",
        "get_Headroom",
        "set_Headroom",
        "get_Volume",
        "get_Offers",
        "get_Fills",
        "get_Idle",
        "PathOf",
        "get_Boot",
        "get_BootId",
        "get_Head",
        "get_Length",
        "get_Noted",
        "get_BasisEnd",
        "get_Changes",
        "NoteCleanStop",
        "Suspend",
        "ExpectNext",
        "CompleteAsync",
    ];

    /// <summary>The methods that pass their delegates on to a <see cref="DiskLane"/>.</summary>
    private static readonly string[] Forwarders =
    [
        "DiskJob..ctor",
        "DiskJobQueue.Run",
        "UpdateBasis.RunAsync",
        "DraftWriter.ChangeAsync",
        "AccountSummaryWriter.RunAsync",
    ];

    /// <summary>The methods that only seem to call the disk.</summary>
    private static readonly string[] FalseAlarms =
    [
        "IStoredBytes.get_Head", // Its default is for records in memory.
        "DraftSpace.Consume", // Returns the call.
        "PackedUpload.Sums", // Has no file for page checksums.
    ];

    /// <summary>The types that use a disk without its scheduler.</summary>
    private static readonly string[] Exempt =
    [
        // They read the label of a disk that has no filesystem yet, one disk at a time.
        "StoreCheck",
        "NodeDisks",
        "NodeFilesystems",
        "NodeStore",
        "EmbeddedFilesystems",
        "EmbeddedStore",
        // The database library writes a backup in calls that take minutes. One runs at a time, on responsive disks.
        "DiskBackups",
    ];

    [Fact]
    public void Every_call_that_can_wait_for_a_data_disk_goes_through_its_scheduler()
    {
        var found = FindUnscheduled([
            .. typeof(IDisk).Assembly.GetTypes(),
            .. typeof(Host.NodeDisks).Assembly.GetTypes(),
        ]);
        Assert.True(found.Count == 0, string.Join('\n', found));
    }

    [Fact]
    public void The_check_follows_helpers_and_lambdas() =>
        Assert.Equal(
            ["Sample.BlocksAsync > Sample.Measure > IDisk.Space"],
            FindUnscheduled([typeof(Sample), .. typeof(Sample).GetNestedTypes(BindingFlags.NonPublic)])
        );

    /// <summary>Returns the call chains from actors and asynchronous methods to a disk.</summary>
    private static List<string> FindUnscheduled(Type[] types)
    {
        var callers = (
            from type in types
            from method in type.GetMethods(CallGraph.Declared)
                .Concat<MethodBase>(type.GetConstructors(CallGraph.Declared))
            where !Exempt.Contains(SourceMethod.Of(method).Type.Name)
            where !FalseAlarms.Contains($"{SourceMethod.Of(method)}")
            from callee in UnscheduledCallsIn(method)
            select (method, callee)
        ).ToLookup(call => KeyOf(call.callee), call => call.method);
        var blocking = new Queue<MethodBase[]>(
            from type in DiskInterfaces
            from method in type.GetMethods(CallGraph.Declared)
            where !InMemory.Contains(method.Name)
            select new MethodBase[] { method }
        );
        var seen = new HashSet<(Module, int)>();
        var found = new List<string>();
        while (blocking.TryDequeue(out var chain))
        {
            if (RunsOnSharedThread(chain[0]))
                found.Add(string.Join(" > ", chain.Select(SourceMethod.Of).Distinct()));
            foreach (var caller in callers[KeyOf(chain[0])].Where(caller => seen.Add(KeyOf(caller))))
                blocking.Enqueue([caller, .. chain]);
        }
        return found;
    }

    private static bool RunsOnSharedThread(MethodBase method) =>
        method.DeclaringType!.IsAssignableTo(typeof(IAsyncStateMachine))
        || (method.DeclaringType.IsAssignableTo(typeof(ActorBase)) && !method.IsPrivate)
        || (method is MethodInfo { ReturnType.Name: var result } && result.Contains("Task", StringComparison.Ordinal));

    /// <summary>Lists a method's calls. A delegate counts as called unless it is passed to a scheduler.</summary>
    private static IEnumerable<MethodBase> UnscheduledCallsIn(MethodBase method)
    {
        var calls = CallGraph.CallsIn(method).ToList();
        return calls.Where((call, index) => !call.IsDelegate || !IsScheduled(index)).Select(call => call.Method);

        bool IsScheduled(int index) =>
            calls.Skip(index + 1).Select(next => next.Method).FirstOrDefault(TakesDelegate) is { } receiver
            && (receiver.DeclaringType == typeof(DiskLane) || Forwarders.Contains($"{SourceMethod.Of(receiver)}"));
    }

    private static bool TakesDelegate(MethodBase method) =>
        method.GetParameters().Any(parameter => parameter.ParameterType.IsAssignableTo(typeof(Delegate)));

    private static (Module, int) KeyOf(MethodBase method) => (method.Module, method.MetadataToken);

    internal static class Sample
    {
        public static async Task BlocksAsync(IDisk disk) => await Task.Run(() => Measure(disk));

        public static async Task WaitsAsync(IDisk disk, DiskLane lane) => await lane.RunAsync(() => Measure(disk));

        private static DiskSpace Measure(IDisk disk) => disk.Space();
    }
}
