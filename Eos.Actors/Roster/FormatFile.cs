using System.Globalization;
using System.Text;
using Eos.Kernel;

namespace Eos.Roster;

/// <summary>
/// The <c>format</c> file of a data folder, which holds the newest format that any data in the folder may have. A build
/// that does not support that format stops before it reads anything else.
/// </summary>
internal sealed class FormatFile(string folder)
{
    private readonly string _path = Path.Combine(folder, "format");

    /// <summary>Returns the format, or 0 if the folder is new or predates this file.</summary>
    /// <exception cref="EosException">EBADMSG if the file does not contain a valid number.</exception>
    public int Read()
    {
        if (!File.Exists(_path))
            return 0;
        return int.TryParse(File.ReadAllText(_path), CultureInfo.InvariantCulture, out var format) && format > 0
            ? format
            : throw new EosException(
                Errno.BadMessage,
                $"{_path} does not contain a valid format number: copy it from another node"
            );
    }

    /// <exception cref="EosException">ENOTSUP if the folder's format is too new for this build.</exception>
    public void Check()
    {
        var format = Read();
        if (
            format > Levels.Current.Formats.Highest
            && Levels.Current.Check(format, $"the data folder {folder}") is { } no
        )
            throw new EosException(no.Why, no.Text);
    }

    /// <exception cref="IOException">The write failed; the file holds either the old or the new format.</exception>
    public void Write(int format) => StableStorage.WriteFile(_path, Encoding.ASCII.GetBytes($"{format}\n"));
}
