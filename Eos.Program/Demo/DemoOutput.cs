namespace Eos.Program;

/// <summary>Prints the demo's output in lines of at most 100 columns.</summary>
/// <param name="folder">The demo's temporary directory. Paths below it are shown as relative paths.</param>
internal sealed class DemoOutput(TextWriter writer, string folder)
{
    private const int Width = 100;

    public void Step(string title)
    {
        writer.WriteLine();
        Write("-- ", title);
    }

    public void Print(string text) => Write("   ", text);

    public void Conclude(string text)
    {
        writer.WriteLine();
        Write("demo: ", text);
    }

    private void Write(string prefix, string text)
    {
        var relative = text.Replace(folder + "/", "", StringComparison.Ordinal);
        foreach (var line in relative.Split('\n', StringSplitOptions.RemoveEmptyEntries))
            WriteWrapped(prefix, line);
    }

    private void WriteWrapped(string prefix, string line)
    {
        var indent = new string(' ', prefix.Length + 2);
        while (prefix.Length + line.Length > Width)
        {
            var max = Width - prefix.Length;
            var end = line.LastIndexOf(' ', max) is > 0 and var space ? space : max;
            writer.WriteLine(prefix + line[..end]);
            line = line[end..].TrimStart();
            prefix = indent;
        }

        writer.WriteLine(prefix + line);
    }
}
