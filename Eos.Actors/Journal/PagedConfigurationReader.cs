using System.Collections.Immutable;
using static Eos.Kv.SystemProtocol;

namespace Eos.Journal;

/// <summary>
/// Reads the configuration in pages, because with many disks it does not fit in one message. Restarts if the version
/// changes between pages. A member of an earlier release returns all keys at once.
/// </summary>
/// <param name="ask">Requests one page from the metadata store.</param>
/// <param name="answered">Called once, with all keys or with an error.</param>
internal sealed class PagedConfigurationReader(
    ReadConfiguration question,
    Action<ReadConfiguration, Action<IAnswer>> ask,
    Action<IAnswer> answered
)
{
    public const int PageBytes = 1 << 20;

    private const int MaxTries = 16;

    private ImmutableSortedDictionary<string, string>.Builder? _rows;
    private ulong _version;
    private int _tries;

    public void Begin()
    {
        _rows = null;
        if (_tries++ < MaxTries)
            ask(question with { MaxBytes = PageBytes }, HandlePage);
        else
            answered(new KvClient.Unknown("the configuration changes faster than it can be read"));
    }

    private void HandlePage(IAnswer answer)
    {
        if (answer is not ConfigurationRead { Values: { } rows } page || (_rows is null && !page.More))
            answered(answer);
        else if (_rows is not null && page.Version != _version)
            Begin();
        else
            Add(page, rows);
    }

    private void Add(ConfigurationRead page, ImmutableSortedDictionary<string, string> rows)
    {
        _version = page.Version;
        _rows ??= rows.ToBuilder();
        foreach (var (key, value) in rows)
            _rows[key] = value;

        if (page.More)
            ask(question with { UnlessVersion = null, MaxBytes = PageBytes, After = page.Last }, HandlePage);
        else
            answered(new ConfigurationRead(_version, _rows.ToImmutable()));
    }
}
