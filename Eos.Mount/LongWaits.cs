using Eos.Api;
using Eos.Kernel;

namespace Eos.Mount;

/// <summary>Logs the requests and commits that wait long for a node, and finds the longest wait.</summary>
internal sealed class LongWaits(MountContext mount, OpenFiles files)
{
    private static readonly TimeSpan MinLoggedWait = TimeSpan.FromSeconds(10);

    /// <summary>The time without a response to a renewal after which the gateway is the cause of all waits.</summary>
    private static readonly TimeSpan MaxRenewalTime = TimeSpan.FromSeconds(3);

    /// <summary>The waits by their request or commit. Each is timed from the first tick that finds it.</summary>
    private Dictionary<object, Wait> _waits = [];
    private string _gateway = "a gateway";
    private Instant? _unansweredSince;

    /// <summary>The longest of the waits that were logged and go on, or zero and an empty name.</summary>
    public (TimeSpan Time, string Node) Longest { get; private set; } = (TimeSpan.Zero, "");

    public void OnRenewalSent() => _unansweredSince ??= BootClock.Instance.Now;

    public void OnRenewed(LeaseProtocol.Renewed response)
    {
        if (response.Op != default)
            _unansweredSince = null;
        if (response.Node.Length > 0)
            _gateway = response.Node;
    }

    public void Tick()
    {
        var now = BootClock.Instance.Now;
        var earlier = _waits;
        _waits = [];
        Longest = (TimeSpan.Zero, "");

        // A blocking lock waits for its holder, for any time.
        foreach (var request in mount.PendingRequests.Running.Where(one => one.Opcode != Opcode.AwaitLock))
            Observe(request, mount.Nodes.Find(request.Node), () => $"{request.Opcode} of process {request.Pid}");

        var requested = mount.PendingRequests.Running.Select(request => request.Node).ToHashSet();
        foreach (var file in files.All.Where(one => one.Commit is not null && !requested.Contains(one.Node.Id)))
            Observe(file.Commit!, file.Node, () => "the commit");

        void Observe(object work, Node? node, Func<string> describe)
        {
            var wait = _waits[work] = earlier.GetValueOrDefault(work) ?? new Wait(now);
            var time = now - wait.Began;
            if (time < MinLoggedWait)
                return;

            var awaited = AwaitedNodeOf(node, now);
            if (time > Longest.Time)
                Longest = (time, awaited);
            if (!wait.IsLogged)
                mount.Log($"{PathOf(node)}: {describe()} has waited {time.TotalSeconds:0} s for {awaited}");
            wait.IsLogged = true;
        }
    }

    private string PathOf(Node? node) =>
        node?.Open?.Path ?? (node is null ? null : NodeTable.PathOf(node)) ?? mount.Options.Folder;

    private string AwaitedNodeOf(Node? node, Instant now)
    {
        var isGatewaySilent = now - _unansweredSince > MaxRenewalTime;
        return !isGatewaySilent && node?.Open?.DataServer is { } server ? $"{server.Host}:{server.Port}" : _gateway;
    }

    private sealed class Wait(Instant began)
    {
        public Instant Began => began;

        public bool IsLogged { get; set; }
    }
}
