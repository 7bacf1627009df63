namespace Eos.Host.Http;

/// <summary>Limits the event streams of a node, each of which polls a feed.</summary>
internal sealed class ListenerCount
{
    public const int MaxPerUser = 50,
        MaxPerNode = 500;

    private readonly List<uint> _users = [];

    /// <exception cref="S3Error">The user or the node has reached the limit.</exception>
    public void Add(uint uid)
    {
        lock (_users)
        {
            if (_users.Count >= MaxPerNode || _users.Count(one => one == uid) >= MaxPerUser)
                throw new S3Error(503, "SlowDown", $"a node serves {MaxPerNode} listeners, and {MaxPerUser} per user");
            _users.Add(uid);
        }
    }

    public void Remove(uint uid)
    {
        lock (_users)
            _users.Remove(uid);
    }
}
