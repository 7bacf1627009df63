using System.CommandLine;
using Eos.Kernel;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Cli.Commands;

/// <summary>The <c>find</c> options that select which entries match.</summary>
internal sealed class FindFilter
{
    /// <summary>
    /// The parser's name for <c>--ctime ±n</c>, because <c>--ctime</c> without a value prints the time.
    /// </summary>
    public const string Changed = "--ctime-days";

    /// <inheritdoc cref="Changed"/>
    public const string Modified = "--mtime-days";

    private readonly Option<bool> _files = Symbols.Flag("-f", "Match only files.");
    private readonly Option<bool> _directories = Symbols.Flag("-d", "Match only directories.");
    private readonly Option<bool> _empty = Symbols.Flag("-0", "Match empty files.");
    private readonly Option<bool> _mixed = Symbols.Flag(
        "-g",
        "Match files with replicas in more than one scheduling group."
    );
    private readonly Option<bool> _hour = Symbols.Flag("-1", "Match entries older than one hour.");
    private readonly Option<string?> _uid = Value("-uid", "user", "Match entries owned by this user.");
    private readonly Option<string?> _notUid = Value("-nuid", "user", "Match entries not owned by this user.");
    private readonly Option<string?> _gid = Value("-gid", "group", "Match entries owned by this group.");
    private readonly Option<string?> _notGid = Value("-ngid", "group", "Match entries not owned by this group.");
    private readonly Option<string?> _mode = Value("-flag", "octal", "Match entries with this permission mode.");
    private readonly Option<string?> _notMode = Value(
        "-nflag",
        "octal",
        "Match entries with any other permission mode."
    );
    private readonly Option<string?> _changed = Value(
        Changed,
        "±days",
        "Match a ctime more (+) or less (-) than this many days ago. Same as --ctime ±days."
    );
    private readonly Option<string?> _modified = Value(
        Modified,
        "±days",
        "Match an mtime more (+) or less (-) than this many days ago. Same as --mtime ±days."
    );
    private readonly Option<string?> _attribute = Value(
        "-x",
        "key=value",
        "Match entries with this attribute. Use key=* for any value."
    );
    private readonly Option<string?> _name = Value(
        "--name",
        "regex",
        "Match names against this unanchored regular expression."
    );
    private readonly Option<uint?> _depth = new("--maxdepth")
    {
        Description = "The maximum depth to search; 0 selects only the path itself.",
        HelpName = "n",
    };
    private readonly Option<bool> _faultyAcl = Symbols.Flag("--faultyacl", "Match entries with an invalid ACL.");
    private readonly Option<bool> _stripes = Symbols.Flag(
        "--stripediff",
        "Match files whose replica count differs from their layout."
    );
    private readonly Option<bool> _noVersions = Symbols.Flag("--skip-version-dirs", "Skip version directories.");
    private readonly Names _names;

    public FindFilter(Command command, Names names)
    {
        _names = names;
        Option[] all =
        [
            _files,
            _directories,
            _empty,
            _mixed,
            _hour,
            _uid,
            _notUid,
            _gid,
            _notGid,
            _mode,
            _notMode,
            _changed,
            _modified,
            _attribute,
            _name,
            _depth,
            _faultyAcl,
            _stripes,
            _noVersions,
        ];
        foreach (var option in all)
            command.Options.Add(option);
    }

    /// <param name="now">The time from which ages are measured.</param>
    public FindQuery Query(ParseResult parsed, Instant now)
    {
        var files = parsed.GetValue(_files);
        var directories = parsed.GetValue(_directories);
        var (changedBefore, changedAfter) = Age(parsed.GetValue(_changed), now);
        var (modifiedBefore, modifiedAfter) = Age(parsed.GetValue(_modified), now);
        if (parsed.GetValue(_hour))
            changedBefore = Earlier(changedBefore, now - TimeSpan.FromHours(1));
        var (key, value) = Attribute(parsed.GetValue(_attribute));
        return new FindQuery
        {
            Files = files || !directories,
            Directories = directories || !files,
            MaxDepth = parsed.GetValue(_depth),
            Name = parsed.GetValue(_name) ?? "",
            Uid = ParseId(parsed.GetValue(_uid), _names.Uid),
            NotUid = ParseId(parsed.GetValue(_notUid), _names.Uid),
            Gid = ParseId(parsed.GetValue(_gid), _names.Gid),
            NotGid = ParseId(parsed.GetValue(_notGid), _names.Gid),
            Mode = Mode(parsed.GetValue(_mode)),
            NotMode = Mode(parsed.GetValue(_notMode)),
            ChangedBefore = changedBefore,
            ChangedAfter = changedAfter,
            ModifiedBefore = modifiedBefore,
            ModifiedAfter = modifiedAfter,
            Attribute = key,
            Value = value,
            Empty = parsed.GetValue(_empty),
            MixedGroups = parsed.GetValue(_mixed),
            WrongStripes = parsed.GetValue(_stripes),
            FaultyAcl = parsed.GetValue(_faultyAcl),
            SkipVersions = parsed.GetValue(_noVersions),
        };
    }

    private static uint? ParseId(string? typed, Func<string, uint?> of) =>
        typed is null
            ? null
            : of(typed) ?? throw new EosException(Errno.Invalid, $"'{typed}' is neither a number nor a known name");

    private static uint? Mode(string? typed)
    {
        if (typed is null)
            return null;
        var value = 0u;
        foreach (var digit in typed)
            value =
                digit is >= '0' and <= '7' && value <= Modes.Permissions
                    ? (value << 3) | (uint)(digit - '0')
                    : throw new EosException(Errno.Invalid, $"'{typed}' is not an octal mode");
        return value;
    }

    private static (string Key, string Value) Attribute(string? typed)
    {
        if (typed is null)
            return ("", "*");
        var equals = typed.IndexOf('=');
        if (equals <= 0)
            throw new EosException(Errno.Invalid, $"-x needs key=value, not '{typed}'");
        return (typed[..equals], typed[(equals + 1)..]);
    }

    /// <summary>
    /// Parses an age: <c>+3</c> means more than three days ago, and <c>-3</c> less than three days ago.
    /// </summary>
    private static (Instant? Before, Instant? After) Age(string? typed, Instant now)
    {
        if (typed is null)
            return (null, null);
        if (
            typed.Length < 2
            || typed[0] is not ('+' or '-')
            || !Digits.TryParse(typed.AsSpan(1), out uint days)
            || days > 100_000
        )
            throw new EosException(Errno.Invalid, $"'{typed}' is neither +days nor -days");
        var then = now - TimeSpan.FromDays(days);
        return typed[0] == '+' ? (then, null) : (null, then);
    }

    private static Instant Earlier(Instant? one, Instant other) => one is { } known && known < other ? known : other;

    private static Option<string?> Value(string name, string help, string description) =>
        new(name) { Description = description, HelpName = help };
}
