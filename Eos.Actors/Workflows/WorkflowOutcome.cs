using System.Collections.Immutable;
using System.Text;
using System.Text.RegularExpressions;
using Eos.Kernel;

namespace Eos.Workflows;

/// <summary>The result of a workflow action.</summary>
/// <param name="Code">0 on success, otherwise a program's exit code or an errno. EAGAIN requests a retry.</param>
/// <param name="Text">The end of the program's output, or the error message.</param>
internal sealed partial record WorkflowOutcome(int Code, string Text)
{
    private const int MaxTextLength = 2000;
    private const string Base64 = "base64:";

    public static readonly WorkflowOutcome Done = new(0, "");

    /// <summary>
    /// Matches the marker in every line that sets an attribute, even if it is written with the octal or hexadecimal
    /// escapes that <c>echo</c> and <c>printf</c> expand.
    /// </summary>
    private static readonly Regex Marker = new(
        string.Concat("fxattr:".Select(c => $@"({c}|\\0*{Convert.ToString(c, 8)}|\\[xu]0*{(int)c:x})")),
        RegexOptions.IgnoreCase | RegexOptions.CultureInvariant
    );

    /// <summary>The attributes that the program requested to set.</summary>
    public ImmutableSortedDictionary<string, string> FileAttributes { get; init; } = Gateway.GatewayProtocol.NoOptions;

    /// <inheritdoc cref="FileAttributes"/>
    public ImmutableSortedDictionary<string, string> EntryAttributes { get; init; } = Gateway.GatewayProtocol.NoOptions;

    /// <summary>Returns the error for the client, or null on success. A non-errno code becomes EIO.</summary>
    public Refusal? ForClient(string name) =>
        Code == 0
            ? null
            : new Refusal(
                Enum.IsDefined((Errno)Code) ? (Errno)Code : Errno.InputOutput,
                $"the workflow for {name} failed with code {Code}: {PlainText.OneLine(Text.Trim())}"
            );

    public static WorkflowOutcome Failed(Errno why, string text) => new((int)why, text);

    /// <summary>
    /// Parses the <c>&lt;eos::wfe::path::fxattr:KEY&gt;VALUE</c> lines of a program's standard error. If they could
    /// echo user input, nothing is set and the run fails, so that no attribute is suppressed silently.
    /// </summary>
    public static WorkflowOutcome OfProgram(int code, string output, string error, WorkflowEvent cause)
    {
        var said = SetsAttribute().Matches(error).ToLookup(m => m.Groups["of"].Value);
        if (said.Count > 0 && cause.UserTexts().Any(Marker.IsMatch))
            return new WorkflowOutcome(
                code == 0 ? (int)Errno.Invalid : code,
                "no attributes were set, because a name or attribute of the event contains 'fxattr:'"
            );

        var text = (output + SetsAttribute().Replace(error, "")).Trim();
        return new WorkflowOutcome(code, text[Math.Max(0, text.Length - MaxTextLength)..].TrimStart(Surrogates))
        {
            FileAttributes = AttributesOf(said["path"]),
            EntryAttributes = AttributesOf(said["vpath"]),
        };
    }

    /// <summary>The low surrogates, with which a truncated text may start.</summary>
    private static char[] Surrogates { get; } = [.. Enumerable.Range(0xdc00, 0x400).Select(code => (char)code)];

    private static ImmutableSortedDictionary<string, string> AttributesOf(IEnumerable<Match> lines) =>
        lines.Aggregate(Gateway.GatewayProtocol.NoOptions, (all, line) =>
            all.SetItem(line.Groups["key"].Value, Decode(line.Groups["value"].Value))
        );

    private static string Decode(string value)
    {
        var bytes = new byte[value.Length];
        return
            value.StartsWith(Base64, StringComparison.Ordinal)
            && Convert.TryFromBase64String(value[Base64.Length..], bytes, out var length)
            ? Encoding.UTF8.GetString(bytes, 0, length)
            : value;
    }

    [GeneratedRegex(@"^<eos::wfe::(?<of>v?path)::fxattr:(?<key>[^>\n]+)>=?(?<value>[^\r\n]*)", RegexOptions.Multiline)]
    private static partial Regex SetsAttribute();
}
