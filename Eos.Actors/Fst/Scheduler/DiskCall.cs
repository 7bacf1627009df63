namespace Eos.Fst;

/// <summary>One call in a <see cref="DiskQueue"/>.</summary>
internal class DiskCall(DiskCaller caller)
{
    public DiskCaller Caller => caller;

    public TimeSpan QueuedAt { get; set; }

    public TimeSpan StartedAt { get; set; }
}
