using System.ComponentModel;
using Eos.Kernel;

namespace Eos.Client;

/// <summary>Settings of a client: `eos.client` in eos.reference.conf.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record ClientSettings
{
    public ClientSettings(TimeSpan firstRetry, TimeSpan lastRetry, TransferSettings transfer)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(firstRetry, TimeSpan.FromMilliseconds(10));
        ArgumentOutOfRangeException.ThrowIfLessThan(lastRetry, firstRetry);
        FirstRetry = firstRetry;
        LastRetry = lastRetry;
        Transfer = transfer;
    }

    public static ClientSettings From(Settings s) =>
        new(s.Duration("first-retry"), s.Duration("last-retry"), TransferSettings.From(s.Section("transfer")))
        {
            Silence = s.Duration("silence"),
        };

    /// <summary>A request without an answer is repeated after this time, then after twice as long, and so on.</summary>
    public TimeSpan FirstRetry { get; }

    /// <summary>The longest pause between two repetitions.</summary>
    public TimeSpan LastRetry { get; }

    /// <summary>A node of this machine from which nothing came for so long counts as dead.</summary>
    public TimeSpan Silence
    {
        get;
        init
        {
            ArgumentOutOfRangeException.ThrowIfLessThan(value, TimeSpan.FromMilliseconds(100));
            field = value;
        }
    } = TimeSpan.FromSeconds(5);

    public TransferSettings Transfer { get; }
}

/// <summary>Settings of moving bytes: `eos.client.transfer`.</summary>
public sealed record TransferSettings
{
    public TransferSettings(int tries, TimeSpan pause, TimeSpan patience, TimeSpan avoid, long replay)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(tries, 1);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(tries, 100);
        ArgumentOutOfRangeException.ThrowIfLessThan(pause, TimeSpan.FromMilliseconds(1));
        ArgumentOutOfRangeException.ThrowIfLessThan(patience, TimeSpan.FromSeconds(1), "timeout");
        ArgumentOutOfRangeException.ThrowIfNegative(replay);
        Tries = tries;
        Pause = pause;
        Patience = patience;
        Avoid = avoid;
        Replay = replay;
    }

    public static TransferSettings From(Settings s) =>
        new(s.Int("tries"), s.Duration("pause"), s.Duration("timeout"), s.Duration("avoid"), s.Bytes("replay"));

    /// <summary>Places that are tried for one file.</summary>
    public int Tries { get; }

    /// <summary>Before the third try, and twice as long before each further one.</summary>
    public TimeSpan Pause { get; }

    /// <summary>A server that neither takes nor gives a byte for so long counts as dead.</summary>
    public TimeSpan Patience { get; }

    /// <summary>For so long a filesystem that failed is not asked for, as long as there are others.</summary>
    public TimeSpan Avoid { get; }

    /// <summary>So many bytes of a source that can't be set back are remembered, to begin again elsewhere.</summary>
    public long Replay { get; }
}
