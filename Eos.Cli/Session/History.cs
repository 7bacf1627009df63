namespace Eos.Cli;

/// <summary>The shell's command history, newest last, stored in a file of at most <see cref="Limit"/> lines.</summary>
internal sealed class History
{
    private readonly List<string> _lines;
    private readonly string? _file;
    private int _position;
    private string _draft = "";

    public const int Limit = 1000;

    private History(List<string> lines, string? file)
    {
        _lines = lines;
        _file = file;
        _position = lines.Count;
    }

    public IReadOnlyList<string> Lines => _lines;

    /// <summary>Loads the history from EOS_HISTORY_FILE, or from the user's home directory.</summary>
    public static History LoadForCurrentUser() =>
        Load(
            Environment.GetEnvironmentVariable("EOS_HISTORY_FILE") is { Length: > 0 } file
                ? file
                : Path.Combine(Environment.GetFolderPath(Environment.SpecialFolder.UserProfile), ".eos_history")
        );

    /// <summary>Loads the history from a file. A missing or unreadable file yields an empty history.</summary>
    public static History Load(string? file)
    {
        try
        {
            var lines =
                file is not null && File.Exists(file)
                    ? File.ReadAllLines(file).Where(l => l.Length > 0).TakeLast(Limit).ToList()
                    : [];
            return new(lines, file);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return new([], null);
        }
    }

    /// <summary>Adds a line unless it is empty or repeats the last one, and resets the browsing position.</summary>
    public void Add(string line)
    {
        if (line.Trim().Length > 0 && (_lines.Count == 0 || _lines[^1] != line))
        {
            _lines.Add(line);
            if (_lines.Count > Limit)
                _lines.RemoveAt(0);
        }
        _position = _lines.Count;
        _draft = "";
    }

    /// <summary>Returns the previous line, or null. Saves the unfinished input for <see cref="Newer"/>.</summary>
    public string? Older(string shown)
    {
        if (_position == 0)
            return null;
        if (_position == _lines.Count)
            _draft = shown;
        return _lines[--_position];
    }

    /// <summary>Returns the next line, then the unfinished input, and null after that.</summary>
    public string? Newer()
    {
        if (_position == _lines.Count)
            return null;
        return ++_position == _lines.Count ? _draft : _lines[_position];
    }

    /// <summary>
    /// Returns the index of the newest line before <paramref name="before"/> that contains <paramref name="text"/>, or
    /// -1.
    /// </summary>
    public int Find(string text, int before)
    {
        for (var i = Math.Min(before, _lines.Count) - 1; i >= 0; i--)
            if (_lines[i].Contains(text, StringComparison.Ordinal))
                return i;
        return -1;
    }

    /// <summary>Writes the history file. Write errors are ignored so that they do not end the session.</summary>
    public void Save()
    {
        if (_file is null)
            return;
        try
        {
            if (Path.GetDirectoryName(_file) is { Length: > 0 } folder)
                Directory.CreateDirectory(folder);
            File.WriteAllLines(_file, _lines);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException) { }
    }
}
