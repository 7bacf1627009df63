using System.Text;
using System.Text.Json;
using Eos.Client;
using Eos.Gateway;
using Eos.Kernel;

namespace Eos.Cli.Commands;

/// <summary>
/// How far a whole `ns check` has come, with all that it has found. It is stored as an attribute of the root directory,
/// so that the next check goes on from there, on whatever machine.
/// </summary>
internal sealed class CheckProgress(EosClient client, IClock clock)
{
    public const string Key = "sys.check.progress";

    public static readonly TimeSpan StoreEvery = TimeSpan.FromSeconds(10);

    /// <summary>An older check says too little about the namespace of today.</summary>
    public static readonly TimeSpan Life = TimeSpan.FromDays(1);

    /// <summary>Beyond so many bytes the stored position stays, so that no difference is lost.</summary>
    private const int MostBytes = 32 << 10;

    private readonly List<string> _differences = [];
    private Instant _noted = clock.Now;
    private Task _storing = Task.CompletedTask;
    private int _bytes;
    private bool _mayBeStored;

    /// <summary>What the check had done before this run.</summary>
    public Position Earlier { get; private set; } = new("", 0, 0, [], 0);

    /// <param name="goesOn">False: a stored position is only removed when this run has ended.</param>
    public async Task LoadAsync(bool goesOn, CancellationToken cancel)
    {
        string? text = null;
        await TryAsync(async () => text = (await client.AttributesAsync("/", cancel)).GetValueOrDefault(Key));
        _mayBeStored = text is not null;
        if (!goesOn || Parse(text) is not { } stored || clock.Now.Seconds - stored.Stored > Life.TotalSeconds)
            return;

        Earlier = stored;
        Add(stored.Differences);
    }

    /// <summary>Takes a part whose differences are printed. Nobody waits for the store.</summary>
    public void Note(GatewayProtocol.TreePart part, CancellationToken cancel)
    {
        Add(part.Faults.Select(fault => fault.Text));
        if (clock.Now - _noted < StoreEvery || !_storing.IsCompleted || _bytes > MostBytes)
            return;

        _noted = clock.Now;
        _mayBeStored = true;
        var files = Earlier.Files + part.Files;
        var position = new Position(
            part.At,
            files,
            Earlier.Directories + part.Directories,
            [.. _differences],
            _noted.Seconds
        );
        _storing = TryAsync(() =>
            client.SetAttributesAsync("/", [new(Key, JsonSerializer.Serialize(position))], cancel: cancel)
        );
    }

    /// <summary>The check has ended: the next one begins anew.</summary>
    public async Task RemoveAsync(CancellationToken cancel)
    {
        await _storing;
        if (_mayBeStored)
            await TryAsync(() => client.RemoveAttributeAsync("/", Key, cancel));
    }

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
        foreach (var text in differences.TakeWhile(_ => _bytes <= MostBytes))
        {
            _differences.Add(text);
            _bytes += Encoding.UTF8.GetByteCount(text);
        }
    }

    /// <param name="At">As `--after` takes it.</param>
    /// <param name="Stored">Seconds since 1970.</param>
    public sealed record Position(string At, ulong Files, ulong Directories, string[] Differences, long Stored);
}
