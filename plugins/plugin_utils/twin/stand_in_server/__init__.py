# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The server that plays a twin's certificate authorities and notified hosts, on its first observer.

The observer gets the text of these files. So they import nothing else of the testbed, and work with Debian
12's Python and `cryptography`. All requests come from hosts that are not trusted.
"""
