using System.ComponentModel;
using Eos.Kernel;

namespace Eos.Client;

/// <summary>The client settings, from <c>eos.client</c> in eos.reference.conf.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record ClientSettings
{
    public ClientSettings(TimeSpan firstRetry, TimeSpan lastRetry, TransferSettings transfer)
    {
        FirstRetry = SettingRange.Check("eos.client.first-retry", firstRetry, TimeSpan.FromMilliseconds(10));
        LastRetry = SettingRange.Check("eos.client.last-retry", lastRetry, firstRetry, note: "first-retry");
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
        init => field = SettingRange.Check("eos.client.silence", value, TimeSpan.FromMilliseconds(100));
    } = TimeSpan.FromSeconds(5);

    public TransferSettings Transfer { get; }
}

/// <summary>The settings for data transfers, from <c>eos.client.transfer</c>.</summary>
public sealed record TransferSettings
{
    public TransferSettings(int tries, TimeSpan pause, TimeSpan patience, TimeSpan avoid, long replay)
    {
        Tries = SettingRange.Check("eos.client.transfer.tries", tries, 1, 100);
        Pause = SettingRange.Check("eos.client.transfer.pause", pause, TimeSpan.FromMilliseconds(1));
        Patience = SettingRange.Check("eos.client.transfer.timeout", patience, TimeSpan.FromSeconds(1));
        Avoid = avoid;
        Replay = SettingRange.Check("eos.client.transfer.replay", replay, 0, format: SettingRange.FormatSize);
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
