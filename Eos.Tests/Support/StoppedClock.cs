using Eos.Kernel;

namespace Eos.Tests.Support;

/// <summary>A clock that advances only when a test calls <see cref="Advance"/>.</summary>
internal sealed class StoppedClock : IClock
{
    private long _now = 1_000_000_000;

    public Instant Now => new(Interlocked.Read(ref _now));

    public void Advance(TimeSpan time) => Interlocked.Add(ref _now, time.Ticks * 100);
}
