using System.CommandLine;
using System.CommandLine.Parsing;

namespace Eos.Host;

/// <summary>The parsed arguments of a command that runs without the client, such as `server` or `mount`.</summary>
internal sealed class ParsedOptions
{
    private static readonly ParserConfiguration Literal = new()
    {
        ResponseFileTokenReplacer = null,
        EnablePosixBundling = false,
    };

    private readonly Dictionary<string, Option> _options;
    private readonly ParseResult _result;

    /// <param name="maxOperands">The max number of positional arguments.</param>
    /// <param name="options">The option names. The name of an option that takes a value ends in <c>=</c>.</param>
    public ParsedOptions(IReadOnlyList<string> args, int maxOperands, IEnumerable<string> options)
    {
        _options = options.Select(Define).ToDictionary(option => option.Name);
        var operands = new Argument<string[]>("operands");
        var command = new Command("eos") { operands };
        foreach (var option in _options.Values)
            command.Add(option);
        // The parser would drop a first argument such as `eos` or `[x]`, so a placeholder goes first.
        _result = command.Parse(["-", .. args], Literal);
        Operands = _result.GetRequiredValue(operands)[1..];
        // The parser would read `--flag=false` as the flag and an operand.
        Unknown = args.FirstOrDefault(IsFlagWithValue)
            ?? Operands.Where((operand, i) => i >= maxOperands || operand.StartsWith('-')).FirstOrDefault();
    }

    public IReadOnlyList<string> Operands { get; }

    /// <summary>The first argument that the command does not accept, or null.</summary>
    public string? Unknown { get; }

    /// <summary>The first option whose value is missing or empty, or null.</summary>
    public string? WithoutValue =>
        _options
            .Values.OfType<Option<string[]>>()
            .FirstOrDefault(option =>
                _result.GetResult(option)?.IdentifierTokenCount > Values(option.Name).Count(value => value.Length > 0)
            )
            ?.Name;

    /// <summary>The last value of an option: empty for a flag, and null if the option is not given.</summary>
    public string? this[string name] => Has(name) ? Values(name).LastOrDefault("") : null;

    public bool Has(string name) =>
        _options.TryGetValue(name, out var option) && _result.GetResult(option) is { Implicit: false };

    /// <summary>The values of a repeated option, in the order given.</summary>
    public IEnumerable<string> Values(string name) =>
        _result.GetResult(_options[name])?.Tokens.Select(token => token.Value) ?? [];

    /// <summary>Returns which of these options was given last, or null if none was given.</summary>
    public string? LastOf(params string[] names) =>
        _result.Tokens.LastOrDefault(token => token.Type == TokenType.Option && names.Contains(token.Value))?.Value;

    private bool IsFlagWithValue(string arg) =>
        arg.Split('=', ':') is [var name, _, ..] && _options.GetValueOrDefault(name) is Option<bool>;

    private static Option Define(string name) =>
        name.EndsWith('=') ? new Option<string[]>(name[..^1]) : new Option<bool>(name) { Arity = ArgumentArity.Zero };
}
