using System.Text;
using System.Text.Json;
using Eos.Client;
using Eos.Gateway;
using Eos.Kernel;

namespace Eos.Cli.Commands;

/// <summary>
/// How far an `ns check` has come, with all that it has found. It is stored as an attribute of the root directory, so
/// that the next check of the same slots goes on from there, on whatever machine. The position of a running check is
/// left alone.
/// </summary>
/// <param name="slots">Empty: all.</param>
internal sealed class CheckProgress(EosClient client, IClock clock, string slots, TimeSpan storeEvery)
{
    public const string Key = "sys.check.progress";

    public static readonly TimeSpan StoreEvery = TimeSpan.FromSeconds(10);

    /// <summary>An older check says too little about the namespace of today.</summary>
    public static readonly TimeSpan Life = TimeSpan.FromDays(1);

    /// <summary>A check that is so late with its next position has ended.</summary>
    public static readonly TimeSpan Grace = TimeSpan.FromSeconds(20);

    /// <summary>So long an interrupted check tries to say that it has ended.</summary>
    private static readonly TimeSpan ReleaseWithin = TimeSpan.FromSeconds(2);

    /// <summary>Beyond so many bytes the stored position stays, so that no difference is lost.</summary>
    private const int MaxBytes = 32 << 10;

    private readonly string _key = slots.Length == 0 ? Key : $"{Key}.{slots}";
    private readonly Guid _run = Guid.NewGuid();
    private readonly List<string> _differences = [];
    private Instant _noted = clock.Now;
    private Task _storing = Task.CompletedTask;
    private Position? _last;
    private int _bytes;

    /// <summary>What the check had done before this run.</summary>
    public Position Earlier { get; private set; } = new("", 0, 0, [], 0);

    /// <summary>Another check that held the position when this one began.</summary>
    public CheckRun? Other { get; private set; }

    /// <param name="goesOn">False: a stored position is not used.</param>
    public async Task LoadAsync(bool goesOn, CancellationToken cancel)
    {
        Position? stored = null;
        await TryAsync(async () => stored = Parse(await ReadAsync(cancel)));
        Other = OtherOf(stored);
        if (!goesOn || stored is null || Other is not null || clock.Now.Seconds - stored.Stored > Life.TotalSeconds)
            return;

        Earlier = _last = stored;
        Add(stored.Differences);
        await StoreAsync(Held(stored), cancel);
    }

    /// <summary>Takes a part whose differences are printed. Nobody waits for the store.</summary>
    public void Note(GatewayProtocol.TreePart part, CancellationToken cancel)
    {
        Add(part.Faults.Select(fault => fault.Text));
        if (clock.Now - _noted < storeEvery || !_storing.IsCompleted)
            return;

        _noted = clock.Now;
        var (files, directories) = (Earlier.Files + part.Files, Earlier.Directories + part.Directories);
        if (_bytes <= MaxBytes)
            _last = new Position(part.At, files, directories, [.. _differences], _noted.Seconds);
        if (_last is not null)
            _storing = StoreAsync(Held(_last), cancel);
    }

    /// <summary>The check is interrupted: the next one may go on at once.</summary>
    public async Task ReleaseAsync()
    {
        using var limit = new CancellationTokenSource(ReleaseWithin);
        await TryAsync(() => _storing.WaitAsync(limit.Token));
        if (_last is not null)
            await StoreAsync(_last with { Holder = null }, limit.Token);
    }

    /// <summary>The check has ended: the next one begins again.</summary>
    public async Task RemoveAsync(CancellationToken cancel)
    {
        await _storing;
        await TryAsync(async () =>
        {
            if (await ReadAsync(cancel) is { } text && OtherOf(Parse(text)) is null)
                await client.RemoveAttributeAsync("/", _key, cancel);
        });
    }

    private Position Held(Position position) =>
        position with
        {
            Holder = CheckRun.OfThisProcess(_run, clock.Now + storeEvery + Grace),
        };

    private CheckRun? OtherOf(Position? position) =>
        position?.Holder is { } holder && holder.Id != _run && holder.IsRunning(clock.Now) ? holder : null;

    private async Task<string?> ReadAsync(CancellationToken cancel) =>
        (await client.AttributesAsync("/", cancel)).GetValueOrDefault(_key);

    /// <summary>Two checks may both find it free; the later one keeps it. Each position is true in itself.</summary>
    private Task StoreAsync(Position position, CancellationToken cancel) =>
        TryAsync(async () =>
        {
            if (OtherOf(Parse(await ReadAsync(cancel))) is null)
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
            // a namespace that is full or damaged is checked all the same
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

    /// <param name="At">As `--after` takes it.</param>
    /// <param name="Stored">Seconds since 1970.</param>
    public sealed record Position(string At, ulong Files, ulong Directories, string[] Differences, long Stored)
    {
        /// <summary>Null: its check has said that it has ended.</summary>
        public CheckRun? Holder { get; init; }
    }
}
