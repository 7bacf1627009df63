using System.Text.RegularExpressions;
using Eos.Admin;
using Eos.Host.XRootD.Commands;
using Eos.Kernel;

namespace Eos.Host.Http;

/// <summary>A value that a route takes.</summary>
internal sealed record RouteParameter(string Name, bool IsOptional);

/// <summary>
/// One route below `/console/api/`, and the command of `eos` that it stands for. In options and words, `{name}` is the
/// value of a parameter; a word with an empty `{name?}` is left out.
/// </summary>
/// <param name="Verb">The command with its sub-commands. Empty: no command does the same.</param>
internal sealed partial record ConsoleRoute(
    string Method,
    string Name,
    string Summary,
    string Verb,
    string Arguments = ""
)
{
    /// <summary>With blanks between, each as `--flag` or `--option={name}`.</summary>
    public string Options { get; init; } = "";

    /// <summary>Parameters that the command has not, written as words are.</summary>
    public string More { get; init; } = "";

    /// <summary>What is lost or interrupted by it, for a page to ask first. Empty: nothing.</summary>
    public string Warning { get; init; } = "";

    /// <summary>Who may, where the table of administrators' commands does not say it by the verb.</summary>
    public AdminRight? Needs { get; init; }

    /// <summary>Answers in place of the command, whose output is too long or not of the right form.</summary>
    public Func<ConsoleCall, Task>? Answer { get; init; }

    /// <summary>As the gateway will judge it. For commands about files, the directory decides.</summary>
    public AdminRight Right =>
        Needs
        ?? AdminTable.All.Values.FirstOrDefault(row => $"{row.Noun} {row.Verb}".TrimEnd() == Verb)?.Right
        ?? AdminRight.Everybody;

    public IEnumerable<RouteParameter> Parameters =>
        Placeholder()
            .Matches($"{Options} {Arguments} {More}")
            .Select(found => new RouteParameter(found.Groups["name"].Value, found.Groups["optional"].Success));

    /// <summary>The command as it is typed, with its placeholders.</summary>
    public string Command => string.Join(' ', [$"eos {Verb}", .. Split(Options), .. Split(Arguments)]);

    /// <exception cref="EosException">EINVAL: a value is missing, or is not one of the route.</exception>
    public void Check(IReadOnlyDictionary<string, string> values)
    {
        var parameters = Parameters.ToList();
        if (values.Keys.Except(parameters.Select(known => known.Name)).FirstOrDefault() is { } unknown)
            throw new EosException(Errno.Invalid, $"{Name} has no parameter '{unknown}'");
        if (
            parameters.Find(known => !known.IsOptional && values.GetValueOrDefault(known.Name, "") == "") is { } missing
        )
            throw new EosException(Errno.Invalid, $"{Name} needs '{missing.Name}'");
        foreach (var (name, value) in values.Where(pair => pair.Value.Length > 0))
            ConsoleParameters.Check(name, value);
    }

    /// <summary>No value can be taken for an option.</summary>
    public CommandArguments ArgumentsFor(IReadOnlyDictionary<string, string> values)
    {
        var args = new CommandArguments(Split(Verb));
        foreach (var option in Split(Options).Select(Fill))
            args.Flag(option, isSet: option.Length > 0);
        foreach (var arg in Split(Arguments).Select(Fill))
            args.OptionalText(arg);
        return args;

        string Fill(string arg) =>
            Placeholder().Matches(arg).All(found => ValueOf(found).Length > 0)
                ? Placeholder().Replace(arg, ValueOf)
                : "";

        string ValueOf(Match found) => values.GetValueOrDefault(found.Groups["name"].Value, "");
    }

    private static string[] Split(string text) => text.Split(' ', StringSplitOptions.RemoveEmptyEntries);

    [GeneratedRegex(@"\{(?<name>\w+)(?<optional>\?)?\}")]
    private static partial Regex Placeholder();
}
