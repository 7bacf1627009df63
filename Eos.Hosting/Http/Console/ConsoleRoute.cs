using System.Text.RegularExpressions;
using Eos.Admin;
using Eos.Host.XRootD.Commands;
using Eos.Kernel;

namespace Eos.Host.Http;

internal sealed record RouteParameter(string Name, bool IsOptional);

/// <summary>
/// A route under <c>/console/api/</c>, and its equivalent <c>eos</c> command. In options and arguments, <c>{name}</c>
/// is a parameter's value; an argument with an empty <c>{name?}</c> is omitted.
/// </summary>
/// <param name="Verb">The command with its subcommands, or empty if there is no equivalent command.</param>
internal sealed partial record ConsoleRoute(
    string Method,
    string Name,
    string Summary,
    string Verb,
    string Arguments = ""
)
{
    /// <summary>The command's options, separated by spaces, each as <c>--flag</c> or <c>--option={name}</c>.</summary>
    public string Options { get; init; } = "";

    /// <summary>Additional parameters that the command does not have, in the syntax of arguments.</summary>
    public string ExtraParameters { get; init; } = "";

    /// <summary>The confirmation text, which states what the action loses or interrupts. May be empty.</summary>
    public string Warning { get; init; } = "";

    /// <summary>The required right, if it can't be derived from the verb in the admin command table.</summary>
    public AdminRight? RightOverride { get; init; }

    /// <summary>A handler that replaces the command, when its output is too long or has the wrong format.</summary>
    public Func<ConsoleCall, Task>? Handler { get; init; }

    /// <summary>The right that the gateway requires. File commands depend on directory permissions instead.</summary>
    public AdminRight Right =>
        RightOverride
        ?? AdminTable.All.Values.FirstOrDefault(row => $"{row.Noun} {row.Verb}".TrimEnd() == Verb)?.Right
        ?? AdminRight.Everybody;

    public IEnumerable<RouteParameter> Parameters =>
        Placeholder()
            .Matches($"{Options} {Arguments} {ExtraParameters}")
            .Select(found => new RouteParameter(found.Groups["name"].Value, found.Groups["optional"].Success));

    /// <summary>The command line, with its placeholders.</summary>
    public string Command => string.Join(' ', [$"eos {Verb}", .. Split(Options), .. Split(Arguments)]);

    /// <summary>Validates parameter values.</summary>
    /// <exception cref="EosException">EINVAL: a parameter is missing, unknown or invalid.</exception>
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

    /// <summary>Builds the command's arguments so that no value can be parsed as an option.</summary>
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
