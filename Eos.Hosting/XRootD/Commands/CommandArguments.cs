using Eos.Api;
using Eos.Kernel;

namespace Eos.Host.XRootD.Commands;

/// <summary>
/// Builds the arguments of an `eos` command. A client-supplied value is joined to its option in one argument or placed
/// after `--`, so that it can never be parsed as an option.
/// </summary>
internal sealed class CommandArguments(params string[] verb)
{
    private readonly List<string> _options = [];
    private readonly List<string> _operands = [];

    /// <summary>The command and its subcommand, such as <c>file drop</c>.</summary>
    public string Verb { get; } = string.Join(' ', verb);

    /// <summary>The complete argument list, in command line order.</summary>
    public IReadOnlyList<string> All =>
        [.. verb, .. _options, .. _operands.Count > 0 ? ["--", .. _operands] : _operands];

    public CommandArguments Flag(string name, bool isSet = true)
    {
        if (isSet)
            _options.Add(name);
        return this;
    }

    /// <summary>Adds an option with its value, unless the value is empty.</summary>
    public CommandArguments Option(string name, string value)
    {
        if (value.Length > 0)
            _options.Add($"{name}={value}");
        return this;
    }

    /// <exception cref="EosException">EINVAL: the text is empty.</exception>
    public CommandArguments Text(string text, string name)
    {
        if (text.Length == 0)
            throw new EosException(Errno.Invalid, $"{Verb}: {name} is missing");
        _operands.Add(text);
        return this;
    }

    public CommandArguments OptionalText(string text)
    {
        if (text.Length > 0)
            _operands.Add(text);
        return this;
    }

    /// <inheritdoc cref="ValidatePath"/>
    public CommandArguments Path(string path) => Text(ValidatePath(path), "the path");

    /// <inheritdoc cref="ValidatePath"/>
    public CommandArguments OptionalPath(string path) => path.Length == 0 ? this : Path(path);

    /// <summary>
    /// Validates that a path is absolute, empty, or a file or directory id. Commands would treat any other path as a
    /// local file on the server.
    /// </summary>
    /// <exception cref="EosException">EINVAL: the path is relative.</exception>
    public static string ValidatePath(string path) =>
        path.Length == 0 || path[0] == '/' || EntryNumber.IsOne(path)
            ? path
            : throw new EosException(Errno.Invalid, $"'{path}' is not an absolute path");
}
