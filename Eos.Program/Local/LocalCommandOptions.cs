using Eos.Host;
using Eos.Kernel;

namespace Eos.Program;

/// <summary>Parses the arguments of a local command such as <c>up</c>, <c>restore</c> or <c>mount</c>.</summary>
internal sealed class LocalCommandOptions
{
    private readonly ParsedOptions _parsed;
    private readonly string _command;

    /// <inheritdoc cref="ParsedOptions(IReadOnlyList{string}, int, IEnumerable{string})"/>
    /// <exception cref="EosException">An argument is invalid (EINVAL).</exception>
    public LocalCommandOptions(
        Home home,
        string command,
        IReadOnlyList<string> args,
        int maxOperands,
        params string[] options
    )
    {
        _command = command;
        _parsed = new ParsedOptions(args, maxOperands, options);
        if (_parsed.Unknown is { } unknown)
            throw Invalid($"unknown option '{unknown}'; see {home.Command} {command} --help");
        if (_parsed.WithoutValue is { } option)
            throw Invalid($"{option} needs a value");
    }

    public IReadOnlyList<string> Operands => _parsed.Operands;

    /// <summary>The value of an option, or null if it is not given.</summary>
    public string? this[string option] => _parsed[option];

    /// <summary>The absolute path from <c>--data</c>, or null if the option is not given.</summary>
    public string? Data =>
        this["--data"] is { } data ? Path.TrimEndingDirectorySeparator(Path.GetFullPath(data)) : null;

    /// <summary>Parses an option as a number from 1 to 99. Returns null if the option is not given.</summary>
    public int? Count(string option) =>
        this[option] is not { } text ? null
        : Digits.TryParse(text, out int number) && number is >= 1 and <= 99 ? number
        : throw Invalid($"{option} must be a number from 1 to 99, but is '{text}'");

    public EosException Invalid(string text) => new(Errno.Invalid, $"{_command}: {text}");
}
