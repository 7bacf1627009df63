using System.Text;

namespace Eos.Cli.Shell;

/// <summary>Splits a command line into arguments, handling quotes and backslashes as a Unix shell does.</summary>
internal static class ArgumentSplitter
{
    /// <summary>Splits a line into arguments. Returns false, with an error message, for an unclosed quote.</summary>
    public static bool TrySplit(string line, out List<string> args, out string problem)
    {
        args = [];
        problem = "";
        var arg = new StringBuilder();
        var inArgument = false;
        var quote = '\0';
        for (var i = 0; i < line.Length; i++)
        {
            var c = line[i];
            if (quote == '\'' ? c == '\'' : quote == '"' && c == '"')
                quote = '\0';
            else if (quote == '\0' && c is '\'' or '"' && quote == '\0')
            {
                quote = c;
                inArgument = true;
            }
            else if (c == '\\' && quote != '\'' && i + 1 < line.Length)
            {
                arg.Append(line[++i]);
                inArgument = true;
            }
            else if (quote == '\0' && char.IsWhiteSpace(c))
            {
                if (inArgument)
                    args.Add(arg.ToString());
                arg.Clear();
                inArgument = false;
            }
            else
            {
                arg.Append(c);
                inArgument = true;
            }
        }
        if (inArgument)
            args.Add(arg.ToString());
        if (quote != '\0')
            problem = $"missing closing {quote}";
        return quote == '\0';
    }

    /// <summary>Returns the start index and the unquoted text of the last argument of a line.</summary>
    public static (int Start, string Argument) Last(string line)
    {
        var start = 0;
        for (var i = 0; i < line.Length; i++)
        {
            if (line[i] == '\\')
                i++;
            else if (char.IsWhiteSpace(line[i]))
                start = i + 1;
        }
        start = Math.Min(start, line.Length);
        var raw = line[start..];
        return (start, TrySplit(raw, out var args, out _) && args.Count == 1 ? args[0] : raw);
    }

    /// <summary>Escapes an argument so that <see cref="TrySplit"/> returns it unchanged.</summary>
    public static string Quote(string arg)
    {
        var text = new StringBuilder();
        foreach (var c in arg)
        {
            if (char.IsWhiteSpace(c) || c is '\'' or '"' or '\\')
                text.Append('\\');
            text.Append(c);
        }
        return text.ToString();
    }
}
