using System.ComponentModel;
using Eos.Kernel;

namespace Eos.Client;

/// <summary>The client settings, from <c>eos.client</c> in eos.reference.conf.</summary>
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

    /// <summary>The delay before an unanswered request is first retried. It doubles with each retry.</summary>
    public TimeSpan FirstRetry { get; }

    /// <summary>The max delay between two retries.</summary>
    public TimeSpan LastRetry { get; }

    /// <summary>The time without any data from a node after which the node is considered dead.</summary>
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

/// <summary>The settings for data transfers, from <c>eos.client.transfer</c>.</summary>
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

    /// <summary>The max number of locations that are tried for one file.</summary>
    public int Tries { get; }

    /// <summary>The delay before the third attempt. It doubles with each further attempt.</summary>
    public TimeSpan Pause { get; }

    /// <summary>The time without any data sent or received after which a server is considered dead.</summary>
    public TimeSpan Patience { get; }

    /// <summary>How long a failed filesystem is avoided, provided that others are available.</summary>
    public TimeSpan Avoid { get; }

    /// <summary>The max number of bytes buffered from a non-seekable source for a retry on another server.</summary>
    public long Replay { get; }
}
