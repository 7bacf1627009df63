using System.Text;
using System.Text.Json;
using Eos.Client;
using Eos.Gateway;
using Eos.Kernel;

namespace Eos.Cli.Commands;

/// <summary>
/// Saves the position and findings of <c>ns check</c> in an attribute of the root directory, so that the next check of
/// the same slots can resume on any machine. The position of another running check is not overwritten.
/// </summary>
/// <param name="slots">The slot range, or an empty string for all slots.</param>
internal sealed class CheckProgress(EosClient client, IClock clock, string slots, TimeSpan storeEvery)
{
    public const string Key = "sys.check.progress";

    public static readonly TimeSpan DefaultSaveInterval = TimeSpan.FromSeconds(10);

    /// <summary>
    /// The max age of a resumable position. Older results say too little about the current namespace.
    /// </summary>
    public static readonly TimeSpan MaxAge = TimeSpan.FromDays(1);

    /// <summary>The time by which a check may miss its next save before it is considered stopped.</summary>
    public static readonly TimeSpan Grace = TimeSpan.FromSeconds(20);

    /// <summary>The timeout for an interrupted check to release its saved position.</summary>
    private static readonly TimeSpan ReleaseTimeout = TimeSpan.FromSeconds(2);

    /// <summary>The max size of the findings, in bytes. Beyond it the position stays, so that none are lost.</summary>
    private const int MaxBytes = 32 << 10;

    private readonly string _key = slots.Length == 0 ? Key : $"{Key}.{slots}";
    private readonly Guid _run = Guid.NewGuid();
    private readonly List<string> _differences = [];
    private Instant _lastSaveTime = clock.Now;
    private Task _storing = Task.CompletedTask;
    private Position? _last;
    private int _bytes;

    /// <summary>The progress of the interrupted check that this run resumes.</summary>
    public Position Earlier { get; private set; } = new("", 0, 0, [], 0);

    /// <summary>The other running check that held the position when this check started, if any.</summary>
    public CheckRun? Other { get; private set; }

    /// <param name="goesOn">Whether to resume from the saved position.</param>
    public async Task LoadAsync(bool goesOn, CancellationToken cancel)
    {
        Position? stored = null;
        await TryAsync(async () => stored = Parse(await ReadAsync(cancel)));
        Other = OtherHolderOf(stored);
        if (!goesOn || stored is null || Other is not null || clock.Now.Seconds - stored.Stored > MaxAge.TotalSeconds)
            return;

        Earlier = _last = stored;
        Add(stored.Differences);
        await StoreAsync(WithHolder(stored), cancel);
    }

    /// <summary>Records a partial result that has been printed, and periodically saves it in the background.</summary>
    public void Record(GatewayProtocol.TreePart part, CancellationToken cancel)
    {
        Add(part.Faults.Select(fault => fault.Text));
        if (clock.Now - _lastSaveTime < storeEvery || !_storing.IsCompleted)
            return;

        _lastSaveTime = clock.Now;
        var (files, directories) = (Earlier.Files + part.Files, Earlier.Directories + part.Directories);
        if (_bytes <= MaxBytes)
            _last = new Position(part.At, files, directories, [.. _differences], _lastSaveTime.Seconds);
        if (_last is not null)
            _storing = StoreAsync(WithHolder(_last), cancel);
    }

    /// <summary>Releases the position after an interruption, so that the next check can resume immediately.</summary>
    public async Task ReleaseAsync()
    {
        using var limit = new CancellationTokenSource(ReleaseTimeout);
        await TryAsync(() => _storing.WaitAsync(limit.Token));
        if (_last is not null)
            await StoreAsync(_last with { Holder = null }, limit.Token);
    }

    /// <summary>
    /// Removes the position after a complete check, so that the next check starts from the beginning.
    /// </summary>
    public async Task RemoveAsync(CancellationToken cancel)
    {
        await _storing;
        await TryAsync(async () =>
        {
            if (await ReadAsync(cancel) is { } text && OtherHolderOf(Parse(text)) is null)
                await client.RemoveAttributeAsync("/", _key, cancel);
        });
    }

    private Position WithHolder(Position position) =>
        position with
        {
            Holder = CheckRun.OfThisProcess(_run, clock.Now + storeEvery + Grace),
        };

    private CheckRun? OtherHolderOf(Position? position) =>
        position?.Holder is { } holder && holder.Id != _run && holder.IsRunning(clock.Now) ? holder : null;

    private async Task<string?> ReadAsync(CancellationToken cancel) =>
        (await client.AttributesAsync("/", cancel)).GetValueOrDefault(_key);

    /// <summary>Saves a position unless another check holds it. A race is harmless: either position is valid.</summary>
    private Task StoreAsync(Position position, CancellationToken cancel) =>
        TryAsync(async () =>
        {
            if (OtherHolderOf(Parse(await ReadAsync(cancel))) is null)
                await client.SetAttributesAsync("/", [new(_key, JsonSerializer.Serialize(position))], cancel: cancel);
        });

    private static Position? Parse(string? text)
    {
        try
        {
            return JsonSerializer.Deserialize<Position>(text ?? "null") is { At: not null, Differences: not null } read
                ? read
                : null;
        }
        catch (JsonException)
        {
            return null;
        }
    }

    private static async Task TryAsync(Func<Task> ask)
    {
        try
        {
            await ask();
        }
        catch (Exception refused) when (refused is EosException or OperationCanceledException)
        {
            // Saving progress is optional, so that a full or damaged namespace can still be checked.
        }
    }

    private void Add(IEnumerable<string> differences)
    {
        foreach (var text in differences.TakeWhile(_ => _bytes <= MaxBytes))
        {
            _differences.Add(text);
            _bytes += Encoding.UTF8.GetByteCount(text);
        }
    }

    /// <param name="At">The position, in the format of <c>--after</c>.</param>
    /// <param name="Stored">The time of saving, in Unix seconds.</param>
    public sealed record Position(string At, ulong Files, ulong Directories, string[] Differences, long Stored)
    {
        /// <summary>The check that holds the position, or null if it was released.</summary>
        public CheckRun? Holder { get; init; }
    }
}
