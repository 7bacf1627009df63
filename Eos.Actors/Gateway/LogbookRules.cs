using System.ComponentModel;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Gateway;

/// <summary>Formats a request for the logbook, as its name and its arguments.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class LogbookRules
{
    private const int MaxLength = 1024;

    public static string Describe(IRequest request)
    {
        var subject = request.Subject.Select(pair => $" {pair.Key}=\"{Plain(pair.Text)}\"");
        return $"command={Routes.NameOf(request)}{string.Concat(subject)}";
    }

    /// <summary>Converts text to a single line of limited length.</summary>
    public static string Plain(string text)
    {
        var line = string.Concat(text.Select(PlainCharacter));
        return line.Length > MaxLength ? line[..MaxLength] + "…" : line;
    }

    private static char PlainCharacter(char c)
    {
        if (char.IsControl(c))
            return ' ';
        return c == '"' ? '\'' : c;
    }
}
