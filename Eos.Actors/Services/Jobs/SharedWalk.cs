using Eos.Operations;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Services;

/// <summary>
/// Walks through all directories for the passes of all services, and reads a page once for all that wait for it. The
/// rearmost pass is served first, so one that began late or was busy catches up with the others and then goes along.
/// A pass that is busy with its jobs holds up no other.
/// </summary>
internal sealed class SharedWalk(IJobHost host)
{
    private readonly List<Request> _waiting = [];

    /// <summary>Whether a page is being read, or a timer will start the next read.</summary>
    private bool _isActive;

    /// <summary>Raised before the first page with the pause that the starting passes had, so others can join.</summary>
    public event Action<TimeSpan>? Starting;

    /// <summary>Requests the page after a pass's cursor.</summary>
    /// <param name="take">Receives the items and the next cursor. After an error, that is the same cursor.</param>
    public void Read(IService service, Pass pass, Action<IEnumerable<SourceItem>, byte[]?> take)
    {
        _waiting.Add(new(service, ((FileSource.Walk)pass.Source.Files).Target, pass.Cursor!, pass.LastPause, take));
        if (_isActive)
            return;

        _isActive = true;
        host.After(TimeSpan.Zero, ReadNext); // Other services may begin their passes in the same turn.
    }

    private void ReadNext()
    {
        _isActive = _waiting.Count > 0;
        if (!_isActive)
            return;

        var position = _waiting.Min(request => request.Position);
        if (position == WalkPosition.Start)
            Starting?.Invoke(_waiting.Where(request => request.Position == position).Max(request => request.Pause));

        var served = _waiting.FindAll(request => request.Position == position);
        _waiting.RemoveAll(request => request.Position == position);
        var until = _waiting.Min(request => (WalkPosition?)request.Position);
        var targets = served.Select(request => request.Target).ToHashSet();
        var began = host.Now;
        host.Run(
            served[0].Service,
            "",
            start => new WalkReader(targets, position, until, start.Head, start.Facts),
            answer => Deliver(served, answer, host.Now - began)
        );
    }

    private void Deliver(List<Request> served, IFinal answer, TimeSpan duration)
    {
        var page = answer as WalkPage;

        // The pause limits the walk to half of the time, and lets the passes start their jobs.
        host.After(page is null ? host.CurrentContext.Settings.Tick : duration, ReadNext);
        foreach (var request in served)
            request.Take(page?.Items[request.Target] ?? [], page is null ? request.Cursor : page.Next);
    }

    private sealed record Request(
        IService Service,
        WalkTarget Target,
        byte[] Cursor,
        TimeSpan Pause,
        Action<IEnumerable<SourceItem>, byte[]?> Take
    )
    {
        public WalkPosition Position { get; } = WalkPosition.Parse(Cursor);
    }
}
